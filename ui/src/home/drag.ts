import { useRef, useState } from 'preact/hooks';

// clickDistance is how many pixels a pointer must move so that a click becomes a drag.
const clickDistance = 6;

// draggedTimes turns two positions in a chart, as shares of its width, into times that are whole seconds.
export function draggedTimes(start: number, end: number, a: number, b: number): [number, number] {
  const at = (share: number) => (start + (end - start) * share) / 1e3;
  return [Math.floor(at(Math.min(a, b))) * 1e3, Math.ceil(at(Math.max(a, b))) * 1e3];
}

// useDrag lets the user draw over any of several charts with the same time axis. The handlers belong on an element
// around each chart, and the style on an element around all of them, so that each chart shows the chosen time.
export function useDrag(start: number, end: number, choose: (from: number, to: number) => void) {
  const [chosen, setChosen] = useState<[number, number] | null>(null);
  const pressed = useRef<{ x: number; share: number } | null>(null);
  const shareOf = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    return Math.min(1, Math.max(0, (event.clientX - box.left) / box.width));
  };
  const release = () => {
    pressed.current = null;
    setChosen(null);
  };
  const handlers = {
    onPointerDown: (event: PointerEvent) => {
      if (event.button !== 0) return;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      pressed.current = { x: event.clientX, share: shareOf(event) };
    },
    onPointerMove: (event: PointerEvent) => pressed.current && setChosen([pressed.current.share, shareOf(event)]),
    onPointerCancel: release,
    onPointerUp: (event: PointerEvent) => {
      const from = pressed.current;
      release();
      if (!from || Math.abs(event.clientX - from.x) < clickDistance) return;
      choose(...draggedTimes(start, end, from.share, shareOf(event)));
    },
  };
  const [a, b] = chosen ?? [0, 0];
  return { handlers, style: { '--drag-from': `${100 * Math.min(a, b)}%`, '--drag-to': `${100 * Math.max(a, b)}%` } };
}
