// What the plain field and CodeMirror, which takes its place, have in common.
import type { Scope } from '../../search/schema';

export interface Props {
  // value is what the address says. What is typed stays in the editor and is reported.
  value: string;
  // turn changes when the value is to be shown again.
  turn: string;
  onChange: (text: string) => void;
  onRun: () => void;
  scope: () => Scope;
}

export const label = 'LogQL query';

export const invitation =
  innerWidth > 760 ? 'Search: timeout level=error status>=500 -healthz, or write LogQL' : 'Search, or write LogQL';
