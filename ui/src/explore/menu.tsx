import { useLayoutEffect, useRef } from 'preact/hooks';
import { Icon, type IconName } from '../icons/icon';

// Choice is a line of a menu: what it does in words, and what it writes into the query bar.
export interface Choice { text: string; code?: string; icon?: IconName; note?: string; act: () => void }
export interface MenuAt { title: string; choices: Choice[]; anchor: Element }

// Menu offers what can be done with something that was clicked. It closes by Escape, a choice, or a click beside it, and then
// gives the focus back.
export function Menu({ menu: { title, choices, anchor }, close }: { menu: MenuAt; close: () => void }) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const el = box.current!;
    el.showPopover();
    const at = anchor.getBoundingClientRect();
    const below = at.bottom + 4 + el.offsetHeight <= innerHeight;
    el.style.left = `${Math.max(4, Math.min(at.left, innerWidth - el.offsetWidth - 4))}px`;
    el.style.top = `${below ? at.bottom + 4 : Math.max(4, at.top - 4 - el.offsetHeight)}px`;
    // A choice that comes late must not move the focus.
    if (!el.contains(document.activeElement)) el.querySelector('button')?.focus({ preventScroll: true });
  }, [anchor, choices]);
  const leave = () => { if (anchor.isConnected) (anchor as HTMLElement).focus({ preventScroll: true }); close(); };
  const move = (e: KeyboardEvent) => {
    const all = [...box.current!.querySelectorAll('button')];
    const i = all.indexOf(document.activeElement as HTMLButtonElement);
    const to = { ArrowDown: i + 1, ArrowUp: i - 1, Home: 0, End: -1 }[e.key];
    if (e.key === 'Tab') leave();
    if (to === undefined) return;
    e.preventDefault();
    e.stopPropagation();
    all.at(to % all.length)?.focus();
  };
  return (
    <div class="menu own" popover="auto" role="menu" aria-label={title} ref={box} onKeyDown={move} onToggle={(e) => { if (e.newState === 'closed') leave(); }}>
      <h3 role="presentation">{title}</h3>
      {choices.map((c) => (
        <button key={c.text} role="menuitem" data-adds={c.code && !c.code.includes('…') ? c.code : undefined} onClick={() => { leave(); c.act(); }}>
          {c.icon && <Icon name={c.icon} />}<span>{c.text}{c.code && <code>{c.code}</code>}</span>{c.note && <span class="num quiet">{c.note}</span>}
        </button>
      ))}
    </div>
  );
}
