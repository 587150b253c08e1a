// What a click would write is told to the query bar before the click.
export const event = 'logstore-preview';

const show = (text: string) => dispatchEvent(new CustomEvent(event, { detail: text }));

// previews are handlers for a part of the page whose elements say in data-adds what they write.
export function previews() {
  let now = '';
  const to = (text: string) => { if (text !== now) show(now = text); };
  // A finger points at nothing before it touches, and a click leaves the focus where it was.
  const at = (e: Event) => (e as PointerEvent).pointerType !== 'touch' && (e.type !== 'focusin' || (e.target as Element).matches?.(':focus-visible')) && to((e.target as Element).closest?.<HTMLElement>('[data-adds]')?.dataset.adds ?? '');
  return { onPointerOver: at, onFocusIn: at, onPointerLeave: () => to(''), onClickCapture: () => to('') };
}
