// Which services need attention first.
import { completeSteps, timeOf } from '../steps';
import { type Overview, type Service, sum } from './services';

export const errorsRose = ({ errors }: Service) => errors.sum >= 2 * errors.usual + 10;

// errorShare is the share of errors among the lines. The addend keeps one error in two lines from counting as half.
const errorShare = ({ errors, lines }: Service) => errors.sum / (lines.sum + 100);

// isFailing tells whether a service has many errors, however long it has had them.
export const isFailing = (service: Service) => errorShare(service) >= 0.05;

// recentErrors scales the errors of the last steps up to the time with lines. These steps cover at least a minute, and the
// time in which the service logs three errors on average, so that a gap between rare errors is not taken for their end.
function recentErrors({ errors }: Service, steps: Overview): number {
  const length = Math.ceil(Math.max(60e3, (3 * steps.covered) / errors.sum) / steps.step);
  const from = Math.max(0, completeSteps(steps) - length);
  return (sum(errors.steps.slice(from)) * steps.covered) / Math.min(steps.covered, steps.end - timeOf(steps, from));
}

// trouble ranks ongoing trouble above trouble that has ended. Within each, rising errors come first, then slow and
// silent services. Rising errors go by the rise and not by the ratio: one error where there was none comes after a
// thousand where there were ten. All others go by their share of errors.
export function trouble(service: Service, steps: Overview): number {
  const { errors, slow, silent } = service;
  const recent = recentErrors(service, steps);
  const errorsGoOn = recent > errors.sum / 4;
  const rose = errorsRose(service);
  const fromLeastUrgent = [
    slow || silent,
    rose,
    isFailing(service) && errorsGoOn,
    [slow, silent].some((run) => run && run.to >= completeSteps(steps)),
    rose && errorsGoOn && recent > 1.5 * errors.usual,
  ];
  const belowTwo = rose ? 2 - 1 / (errors.sum - errors.usual) : errorShare(service);
  return 2 * fromLeastUrgent.findLastIndex(Boolean) + belowTwo;
}

// stateOf tells whether a pattern still occurs, given its lines over time. It has ended if six lines are overdue. A rare
// pattern, such as that of a deployment, has no state.
export function stateOf(course: number[], lines: number): 'ongoing' | 'ended' | undefined {
  const last = course.findLastIndex(Boolean);
  if (lines < 10 || last < 0) return undefined;
  // The last step may not have begun.
  const quiet = course.length - last - 2;
  const active = last + 1 - course.findIndex(Boolean);
  return quiet > 1 && (quiet * lines) / active >= 6 ? 'ended' : 'ongoing';
}
