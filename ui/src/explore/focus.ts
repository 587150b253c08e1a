import { useLayoutEffect } from 'preact/hooks';

// useFocusInResults keeps the keyboard's place when a new answer removes the control that asked for it, as a chart
// removes the button "Chart". Otherwise the next Tab would start at the top of the page.
export function useFocusInResults(answer: unknown) {
  const focused = document.activeElement;
  useLayoutEffect(() => {
    if (focused?.isConnected || document.activeElement !== document.body) return;
    const results = document.querySelector<HTMLElement>('.results');
    (results?.querySelector<HTMLElement>('[aria-selected=true]') ?? results)?.focus({ preventScroll: true });
  }, [answer]);
}
