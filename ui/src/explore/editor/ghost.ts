// What a click would write stands in the query bar before the click, tinted. It is drawn by the style sheet and is no part of the
// text, neither for the clipboard nor for screen readers.
import { StateEffect, StateField } from '@codemirror/state';
import { Decoration, EditorView, WidgetType, type DecorationSet } from '@codemirror/view';
import { event } from './previews';

class Ghost extends WidgetType {
  constructor(readonly text: string) { super(); }
  eq(other: Ghost) { return other.text === this.text; }
  toDOM() {
    const el = document.createElement('span');
    el.className = 'ghost';
    el.dataset.text = this.text;
    el.ariaHidden = 'true';
    return el;
  }
}

const set = StateEffect.define<string>();

export const ghost = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(old, tr) {
    for (const e of tr.effects) if (e.is(set)) return e.value ? Decoration.set(Decoration.widget({ widget: new Ghost(e.value), side: 1 }).range(tr.newDoc.length)) : Decoration.none;
    return tr.docChanged ? Decoration.none : old;
  },
  provide: (f) => EditorView.decorations.from(f),
});

// haunt shows previews in an editor until the returned function is called.
export function haunt(view: EditorView): () => void {
  const on = (e: Event) => {
    // What the query has already is no news.
    const text = (e as CustomEvent<string>).detail, there = view.state.doc.toString().includes(text.replace(/^\{|\}$/g, ''));
    view.dispatch({ effects: set.of(there ? '' : text) });
    // It takes no room, or the page would move below the pointer. Where the line is full, it lies over its end.
    const el = view.dom.querySelector('.ghost');
    if (el && el.getBoundingClientRect().right > view.scrollDOM.getBoundingClientRect().right) el.classList.add('over');
  };
  addEventListener(event, on);
  return () => removeEventListener(event, on);
}
