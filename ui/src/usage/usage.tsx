import { Waiting } from '../explore/load';
import { useFeatures } from '../features';
import { Outdated, usePoll } from '../operate/poll';
import { Locked, Notice, Restricted } from '../parts';
import { amend, type Place } from '../url';
import { Discards } from './discards';
import { amountText, loadReport, usageState } from './report';
import { Stored } from './stored';
import { Senders } from './traffic';
import './usage.css';

// UsagePage shows what the cluster refuses, what it stores, and who sends it.
export function UsagePage({ place }: { place: Place }) {
  const features = useFeatures();
  const all = place.params.get('tenants') === 'all';
  const since = place.params.get('since') || '24h';
  const poll = usePoll((signal) => loadReport(all, { since }, signal), 60e3, [all, since]);
  const { data: report, error, denied, again } = poll;
  const [status, look] = report && report.status.level !== 'unknown' ? usageState(report) : [];
  return (
    <main class="usage">
      <header>
        <h1>Usage</h1>
        {status && <span class={`state ${look}`}>{status}</span>}
        <span class="grow" />
        {(all || (features?.admin && features.tenant)) && (
          <button
            type="button"
            class="b"
            aria-pressed={all}
            onClick={() => amend({ tenants: all ? '' : 'all' }, false)}
          >
            All tenants
          </button>
        )}
        <button type="button" class="b" onClick={again}>
          Refresh
        </button>
      </header>
      {denied && <Locked>Not allowed.</Locked>}
      {report?.restricted && (
        <Restricted>Stored bytes are hidden, and refused lines are shown only for your streams.</Restricted>
      )}
      <Outdated poll={poll} what="the usage" />
      {report?.unknown_tenant && (
        <Notice kind="odd" act={() => amend({ tenants: 'all' }, false)} label="Show the senders">
          <strong>{amountText(report.unknown_tenant)} without a known tenant</strong> could not be stored in the last
          hour.
        </Notice>
      )}
      {report?.warnings?.map((warning) => (
        <Notice kind="odd" key={warning}>
          {warning}
        </Notice>
      ))}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls the region. */}
      <section class="scroll inside" tabIndex={0} aria-label="Usage of the cluster">
        {!report && !error && !denied && <Waiting rows={8} />}
        {report && <Discards report={report} withTenants={all || /[|*]/.test(features?.tenant ?? '')} />}
        {report && !report.restricted && <Stored storage={report.storage} />}
        {report && !all && <Senders traffic={report.traffic} since={since} />}
      </section>
    </main>
  );
}
