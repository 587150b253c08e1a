// The inputs of the form of an alert.
import { useEffect, useState } from 'preact/hooks';
import { type Details, durationMs, labelsText, readLabels } from './rule';

interface Props {
  label: string;
  value: string;
  values?: string[];
  set: (value: string) => void;
}

const texts: Record<string, string> = {
  where: 'Matches “where”',
  above: 'Is above',
  below: 'Is below',
  none: 'Has no lines',
  silent: 'Has not logged for',
  any: 'Has any result',
  '0s': 'None',
  '': 'None',
};

// Choice is a list to choose from. It also offers the current value, which a rule may have got elsewhere.
export function Choice({ label, value, values = [], set }: Props) {
  return (
    <label>
      {label}
      <select aria-label={label} value={value} onChange={(e) => set(e.currentTarget.value)}>
        {[...new Set([...values, value])].map((v) => (
          <option key={v} value={v}>
            {texts[v] ?? v}
          </option>
        ))}
      </select>
    </label>
  );
}

// Checked takes any text, but passes on only a valid one. Until then it says what is wrong, and the browser refuses to
// submit the form.
function Checked({
  label,
  value,
  values,
  set,
  problem,
  hint,
}: Props & { problem: (text: string) => string; hint: string }) {
  const [typed, setTyped] = useState<string>();
  useEffect(() => setTyped((now) => (document.activeElement?.ariaLabel === label ? now : undefined)), [value]);
  const wrong = typed === undefined ? '' : problem(typed.trim());
  return (
    <label>
      {label}
      <input
        ref={(input) => input?.setCustomValidity(wrong)}
        aria-label={label}
        aria-invalid={!!wrong}
        placeholder={hint}
        list={values && label}
        value={typed ?? value}
        onInput={({ currentTarget: { value } }) => {
          setTyped(value);
          if (!problem(value.trim())) set(value.trim());
        }}
      />
      {wrong && <span class="small why">{wrong}</span>}
      <datalist id={label}>
        {values?.map((v) => (
          <option key={v} value={v} />
        ))}
      </datalist>
    </label>
  );
}

const isWindow = (text: string) =>
  /^(\d+w)?(\d+d)?(\d+h)?(\d+m)?(\d+s)?$/.test(text) && durationMs(text) > 0 && durationMs(text) <= durationMs('7d');

export const Duration = (props: Props) => (
  <Checked
    {...props}
    hint="5m"
    values={['1m', '5m', '15m', '1h', '6h', '1d', '7d']}
    problem={(text) => (isWindow(text) ? '' : 'Enter a duration of up to 7 days, such as 90s, 45m or 26h.')}
  />
);

type Labels = Details['labels'];

export const LabelsInput = ({ labels, set }: { labels: Labels; set: (labels: Labels) => void }) => (
  <Checked
    label="Labels"
    hint="team=payments, env=prod"
    value={labelsText(labels)}
    problem={(text) => (readLabels(text) ? '' : 'Enter name=value pairs, such as team=payments, env=prod.')}
    set={(text) => set(readLabels(text) || {})}
  />
);
