import { options, render } from 'preact';
import './tokens.css';
import './page.css';
import { tenant } from './api';
import { App } from './app';
import { returnFromSignIn } from './session';
import { applyTheme, loadSettings } from './store';
import { shown } from './text';
import { place } from './url';

// Every text of every page passes here. A node without a type is a text, and its props are that text.
const before = options.vnode;
options.vnode = (node) => {
  const n = node as { type: unknown; props: unknown };
  if (n.type === null && typeof n.props === 'string') n.props = shown(n.props);
  before?.(node);
};

returnFromSignIn();
tenant.adopt(place().params.get('tenant'));
applyTheme(loadSettings().theme); // before anything is painted
render(<App />, document.getElementById('app')!);
