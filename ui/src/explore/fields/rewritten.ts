// Terms and pipes look at the original entry. So a click on a line that the stages of a search have rewritten needs
// more stages.
import { hasStages, isStage } from '../../search/refine';
import { rewritesLines } from './clicks';

// stagesFor returns the stages that a change of a log query appends after the stages among some terms. It is empty if
// those stages keep the lines, or if the change does more than append.
export function stagesFor(terms: string[], change: (log: string) => string): string {
  const log = terms.filter(hasStages).reduce((text, term) => (isStage(term) ? `${text} ${term}` : term), '{a="b"}');
  const changed = rewritesLines(log) ? change(log) : '';
  return changed.startsWith(log) ? changed.slice(log.length).trim() : '';
}
