// A test alert shows whether the notifications of a rule reach anybody.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api';

interface Answer {
  address?: string;
  error?: string;
}

function report({ address = '', error }: Answer) {
  return error ? (
    <p role="alert" class="why">
      The test alert was not delivered{address && ` to ${address}`}: {error}
    </p>
  ) : (
    <p role="status">Alertmanager at {address} accepted the test alert. Its routes decide who is notified.</p>
  );
}

// useTestAlert returns the function that sends a test alert, and the answers to the last one. rule is the name of the
// rule, or its position in the group, counted from 1.
export function useTestAlert(namespace: string, group: string, rule: string | number) {
  const path = `/loki/api/v1/rules/${encodeURIComponent(namespace)}/${encodeURIComponent(group)}/test`;
  const [sending, setSending] = useState(false);
  const [answers, setAnswers] = useState<VNode[]>();
  const send = async () => {
    if (sending) return;
    setSending(true);
    try {
      const body: { alertmanagers: Answer[] } = await (await request(path, { rule }, { method: 'POST' })).json();
      setAnswers(body.alertmanagers.map(report));
    } catch (error) {
      setAnswers([report({ error: (error as Error).message })]);
    }
    setSending(false);
  };
  return { send, answers: sending ? <p role="status">Sending the test alert…</p> : answers };
}

// TestAlert is the button with its answers.
export function TestAlert({ namespace, group, rule }: { namespace: string; group: string; rule: string }) {
  const { send, answers } = useTestAlert(namespace, group, rule);
  return (
    <>
      <button type="button" class="b" onClick={send}>
        Send test alert
      </button>
      {answers}
    </>
  );
}
