import { changeText } from '../home/services';
import { Name } from '../parts';
import { labelTerm } from '../search/write';
import { bytes, count } from '../units';
import { address, amend } from '../url';
import type { Traffic } from './report';

const ranges = { '1h': 'last hour', '24h': 'last 24 hours', '7d': 'last 7 days' };

// Senders shows the largest services and the labels with most values. If they failed to load, it still offers a
// shorter time range.
export function Senders({ traffic, since }: { traffic?: Traffic; since: string }) {
  return (
    <div class="two">
      <section aria-label="Largest services">
        <header>
          <h2>Largest services</h2>
          <select
            aria-label="Time range"
            value={since}
            onChange={(e) => amend({ since: e.currentTarget.value }, false)}
          >
            {!(since in ranges) && <option>{since}</option>}
            {Object.entries(ranges).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
          {traffic && <p class="quiet">{bytes(traffic.bytes)} before compression</p>}
        </header>
        {traffic &&
          (traffic.streams ? (
            <Services traffic={traffic} since={since} />
          ) : (
            <p class="none quiet">No lines in this time range.</p>
          ))}
      </section>
      {!!traffic?.streams && <Labels traffic={traffic} />}
    </div>
  );
}

function Services({ traffic, since }: { traffic: Traffic; since: string }) {
  const { services, service_count: all } = traffic;
  return (
    <>
      <table>
        <thead>
          <tr>
            <th>Service</th>
            <td class="extra" />
            <th class="num">Volume</th>
            <th class="num extra" title="In the previous period of the same length">
              Before{traffic.partial_before && ' (partial)'}
            </th>
            <th class="num">Change</th>
            <th class="num">Streams</th>
          </tr>
        </thead>
        <tbody>
          {services.map((s) => (
            <tr key={`${s.label} ${s.name}`}>
              <td>
                {s.name ? (
                  <a href={address('explore', { q: labelTerm(s.label, s.name), from: `now-${since}`, to: 'now' })}>
                    <Name>{s.name}</Name>
                  </a>
                ) : (
                  'no service'
                )}
              </td>
              <td class="extra">
                <div class="meter">
                  <i style={{ width: `${(100 * s.bytes) / (services[0].bytes || 1)}%` }} />
                </div>
              </td>
              <td class="num">{bytes(s.bytes)}</td>
              <td class="num extra quiet">{bytes(s.bytes_before)}</td>
              <td class="num">
                <span class={s.grew ? 'state odd' : 'quiet'}>
                  {traffic.bytes_before && !traffic.partial_before ? changeText(s.bytes, s.bytes_before) : '–'}
                </span>
              </td>
              <td class="num">{count(s.streams)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {all > services.length && (
        <p class="none quiet">
          {services.length} of {count(all)} services: the largest, and those that grew.
        </p>
      )}
    </>
  );
}

function Labels({ traffic }: { traffic: Traffic }) {
  return (
    <section aria-label="Labels with the most values">
      <header>
        <h2>Labels with the most values</h2>
        <p class="quiet">
          {count(traffic.streams)} {traffic.streams === 1 ? 'stream' : 'streams'}
        </p>
      </header>
      <table>
        <thead>
          <tr>
            <th>Label</th>
            <th title="The service that has the most streams with this label">Top service</th>
            <th class="num">Values</th>
            <th class="num">Streams</th>
          </tr>
        </thead>
        <tbody>
          {traffic.labels.map((l) => (
            <tr key={l.name}>
              <td>
                <code>
                  <Name>{l.name}</Name>
                </code>
              </td>
              <td>{l.service || '–'}</td>
              <td class="num">{count(l.values)}</td>
              <td class="num">{count(l.streams)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
