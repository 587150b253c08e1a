import { Name } from '../parts';
import { ago, local } from '../time';
import { count } from '../units';
import type { Amount, Report } from './report';

// outcomes has the class of a recent outcome, and its meaning.
const outcomes = {
  lost: ['bad', 'Lost: clients do not send these lines again.'],
  retried: ['odd', 'Retried: clients are told to try again, and lose the lines if they give up. Each attempt counts.'],
  dropped: ['', 'Dropped: removed on purpose.'],
};

// amountText has the pushes if they were refused before their lines could be counted.
const amountText = ({ lines, pushes }: Amount) =>
  pushes ? `${lines ? `${count(lines)} + ` : ''}${count(pushes)} ${pushes === 1 ? 'push' : 'pushes'}` : count(lines);

export function Discards({ report, withTenants }: { report: Report; withTenants: boolean }) {
  const { discards } = report;
  const meanings = new Set(discards.map((d) => outcomes[d.outcome][1]));
  return (
    <section aria-label="Refused and dropped lines">
      <header>
        <h2>Refused and dropped lines</h2>
        <p class="quiet" title="The last start of a member, or 24 hours ago">
          counted since {local(Date.parse(report.discards_since)).slice(0, 16)}
        </p>
      </header>
      {discards.length > 0 && (
        <table class="discards">
          <thead>
            <tr>
              <th>Outcome</th>
              <th>Reason</th>
              <th>Setting</th>
              <th class="num">Last hour</th>
              <th class="num">24 hours</th>
              <th class="num">Last seen</th>
            </tr>
          </thead>
          <tbody>
            {discards.map((d) => (
              <tr key={`${d.tenant} ${d.reason} ${d.outcome}`}>
                <td>
                  <span class={`state ${d.recent.lines || d.recent.pushes ? outcomes[d.outcome][0] : ''}`}>
                    {d.outcome}
                  </span>
                </td>
                <td>
                  {withTenants && <b>{d.tenant}: </b>}
                  {d.description} <code class="quiet extra">{d.reason}</code>
                </td>
                <td>
                  {d.setting ? (
                    <code>
                      <Name>{d.setting}</Name>
                      {d.value && `: ${d.value}`}
                    </code>
                  ) : (
                    <span class="quiet">no setting</span>
                  )}
                </td>
                <td class="num" data-unit="last hour">
                  {amountText(d.recent)}
                </td>
                <td class="num" data-unit="in 24 hours">
                  {amountText(d)}
                </td>
                <td class="num">{ago(d.last)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <p class="none quiet">{[...meanings].join(' ') || 'No lines were refused or dropped.'}</p>
    </section>
  );
}
