// Any part of the page opens the form of an alert by an event, so that it need not import the form or its panel.
import type { Range } from '../time';
import type { ListedRule } from './rulestore';

export interface Asked {
  query: string;
  range: Range;
  // edit is the rule to edit; without it the form makes a new one.
  edit?: ListedRule;
}

export const alertWanted = 'logstore-alert';

// openAlert opens the panel that makes an alert of a query, or edits a rule.
export const openAlert = (asked: Asked) => dispatchEvent(new CustomEvent(alertWanted, { detail: asked }));
