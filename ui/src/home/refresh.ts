import { useLayoutEffect, useState } from 'preact/hooks';
import { stepsOf } from '../steps';
import type { Range } from '../time';

// refreshEvery returns the pause between two refreshes: a tenth of a step, but 30 seconds at least. It returns 0 for
// a fixed range in the past.
export function refreshEvery(range: Range): number {
  const { step, asked } = stepsOf(range);
  return /^now/.test(range.to) || asked.end > Date.now() ? Math.max(30e3, step / 10) : 0;
}

// lateAfter is how long a refresh may take before the page says that it is late.
const lateAfter = 15e3;

// Load reads what a part of the page shows.
type Load = (signal: AbortSignal) => Promise<void>;

// useRefresh calls begin whenever the range or deps change, and runs the Load that it returns: at once, and again
// after each pause. The pause begins when a load has ended, so loads never overlap. A hidden page loads nothing, and
// catches up when it is shown. busy is true only during the first load, and late while a later one is overdue.
export function useRefresh(range: Range, deps: unknown[], begin: () => Load) {
  const [state, setState] = useState<{ busy: boolean; error: string; late?: boolean }>({ busy: true, error: '' });
  // A layout effect lets the store work while the page is painted.
  useLayoutEffect(() => {
    const stop = new AbortController();
    const { signal } = stop;
    const load = begin();
    let timer = 0;
    const run = async () => {
      timer = window.setTimeout(() => setState((old) => ({ ...old, late: !old.busy })), lateAfter);
      const error = await load(signal).then(
        () => '',
        (e) => String(e.message ?? e),
      );
      if (signal.aborted) return;
      clearTimeout(timer);
      setState({ busy: false, error });
      const pause = refreshEvery(range);
      if (pause) timer = window.setTimeout(refresh, pause);
    };
    const refresh = () =>
      document.hidden ? document.addEventListener('visibilitychange', refresh, { once: true, signal }) : run();
    setState({ busy: true, error: '' }); // The error was about another request.
    run();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [range.from, range.to, ...deps]);
  return state;
}

// useKeptFocus gives the focus back to an element that has lost it because a render moved its row. That happens in
// browsers without Element.moveBefore.
export function useKeptFocus() {
  const focused = document.activeElement as HTMLElement | null;
  useLayoutEffect(() => {
    if (document.activeElement === document.body && focused?.isConnected) focused.focus({ preventScroll: true });
  });
}
