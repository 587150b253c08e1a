import { useState } from 'preact/hooks';
import { ago, local } from '../time';
import { type Amount, amountText, type Discard, type Sender } from './report';

// firstSenders is how many senders of a reason are listed until the user asks for all.
const firstSenders = 3;

const clientText = ({ address, via, user }: Sender) =>
  [address, via && `via ${via}`, user && `as ${user}`].filter(Boolean).join(' ');

// Counts has the last three cells of a row.
export function Counts({ of }: { of: Amount & { recent: Amount; last: string } }) {
  return (
    <>
      <td class="num" data-unit="last hour">
        {amountText(of.recent)}
      </td>
      <td class="num" data-unit="in 24 hours">
        {amountText(of)}
      </td>
      <td class="num" title={local(Date.parse(of.last)).slice(0, 19)}>
        {ago(of.last)}
      </td>
    </>
  );
}

function SenderRow({ sender }: { sender: Sender }) {
  const client = clientText(sender);
  return (
    <tr class="sender">
      <td class="extra" />
      <td colSpan={2} class="who">
        <b>{sender.service || client || 'no service'}</b>
        {sender.service && client && <span class="quiet"> from {client}</span>}
        {sender.stream && (
          <code class="quiet">
            {sender.stream}
            {sender.shortened && ' (shortened)'}
          </code>
        )}
      </td>
      <Counts of={sender} />
    </tr>
  );
}

// SenderRows lists the streams and clients that have caused a discard, below its row.
export function SenderRows({ discard }: { discard: Discard }) {
  const [most, setMost] = useState(firstSenders);
  const senders = discard.senders ?? [];
  const unnamed = senders.reduce((rest, s) => rest - s.lines - s.pushes, discard.lines + discard.pushes);
  const folded = senders.length > most;
  return (
    <>
      {senders.slice(0, most).map((s) => (
        <SenderRow key={`${s.stream} ${clientText(s)}`} sender={s} />
      ))}
      {(folded || (senders.length > 0 && unnamed > 0)) && (
        <tr class="sender">
          <td class="extra" />
          <td colSpan={5}>
            {folded ? (
              <button type="button" class="b quiet" onClick={() => setMost(Infinity)}>
                Show {senders.length - most} more
              </button>
            ) : (
              <span class="quiet">These are the largest senders. The total includes others.</span>
            )}
          </td>
        </tr>
      )}
    </>
  );
}
