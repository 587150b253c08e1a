// Keys of the page. Single letters do nothing while one types, and can be switched off.
import { useEffect, useRef } from 'preact/hooks';

const key = 'logstore.keys';
export const keysOn = () => localStorage.getItem(key) !== 'off';
export const setKeys = (on: boolean) => (on ? localStorage.removeItem(key) : localStorage.setItem(key, 'off'));

export const typing = (at: Element | null) => !!at && ((at as HTMLElement).isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(at.tagName));

// useKeys calls what belongs to a key. A handler that returns false did nothing with it.
export function useKeys(all: Record<string, () => boolean | void>) {
  const latest = useRef(all);
  latest.current = all;
  useEffect(() => {
    const on = (e: KeyboardEvent) => {
      if (e.defaultPrevented || e.ctrlKey || e.metaKey || e.altKey || typing(document.activeElement) || document.querySelector('[popover]:popover-open, dialog[open]')) return;
      const name = e.key.length === 1 ? e.key.toLowerCase() : e.key;
      // Space presses the button that has the focus.
      if ((e.key.length === 1 && !keysOn()) || (e.key === ' ' && document.activeElement?.matches('button, a, summary, [role=button]'))) return;
      if (latest.current[name] && latest.current[name]() !== false) e.preventDefault();
    };
    addEventListener('keydown', on);
    return () => removeEventListener('keydown', on);
  }, []);
}
