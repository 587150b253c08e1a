import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { create } from './codemirror';
import { invitation, label, type Props } from './props';

const idle = (act: () => void) => ('requestIdleCallback' in window ? requestIdleCallback(act, { timeout: 1000 }) : setTimeout(act, 50));

// Editor is the query bar. Enter runs what is written, unless a completion was chosen with the arrow keys; Tab
// completes, Shift-Enter starts a line. A plain field stands there until the editor has come, which takes over its text.
export function Editor(props: Props) {
  const host = useRef<HTMLDivElement>(null), plain = useRef<HTMLTextAreaElement>(null);
  const editor = useRef<ReturnType<typeof create> | null>(null);
  const [there, setThere] = useState(false);
  const latest = useRef(props);
  latest.current = props;

  useEffect(() => {
    let gone = false;
    // What was asked for is drawn first.
    idle(() => gone || import('./codemirror').then((m) => {
      if (gone || !plain.current) return; // Preact removes the field at once, but runs the cleanup after the next paint
      const field = plain.current!, focused = document.activeElement === field;
      editor.current = m.create(host.current!, field.value, () => latest.current);
      if (focused) editor.current.focus(field.selectionStart);
      setThere(true);
    }, () => undefined)); // the plain field works, too
    return () => { gone = true; editor.current?.destroy(); };
  }, []);

  useEffect(() => {
    if (editor.current) editor.current.write(props.value); else { plain.current!.value = props.value; props.onChange(props.value); }
  }, [props.value, props.turn]);

  useEffect(() => editor.current?.check(), [props.fault]);

  // A slash puts the cursor at the end of the query, as in other search pages. The editor must move it, since it may
  // overwrite the browser's selection before it has read it.
  useLayoutEffect(() => {
    const onKey = (e: KeyboardEvent) => {
      const active = document.activeElement as HTMLElement | null;
      const isTyping = active?.isContentEditable || /INPUT|TEXTAREA|SELECT/.test(active?.tagName ?? '');
      if (e.key !== '/' || e.ctrlKey || e.metaKey || isTyping) return;
      e.preventDefault();
      if (editor.current) editor.current.focus(Infinity);
      else plain.current?.focus();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);

  const key = (e: KeyboardEvent) => { if (e.key === 'Enter' && !e.shiftKey) { e.preventDefault(); props.onRun(); } };
  return (
    <div class="editor" ref={host}>
      {!there && <textarea ref={plain} class="plain" rows={1} aria-label={label} placeholder={invitation} spellcheck={false} onInput={(e) => props.onChange(e.currentTarget.value)} onKeyDown={key} />}
    </div>
  );
}
