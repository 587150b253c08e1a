// What the store offers to this user.
import { useEffect, useState } from 'preact/hooks';
import { json } from './api';

export interface Features {
  // tenant is the tenant whose logs are shown, also if it is the default of the user.
  tenant?: string;
  manage: boolean;
  alertmanager: boolean;
  // alertmanager_url is the address of Alertmanager's web page, if the user may manage rules.
  alertmanager_url?: string;
  delete_requests: boolean;
  // user is missing if the store has no users.
  user?: string;
  // proxy is true if a sign-in proxy named the user. Then tenants lists those that the user may read, or has *.
  proxy?: boolean;
  tenants?: string[];
  // restricted is true if a label policy may hide streams.
  restricted?: boolean;
  admin?: boolean;
  writable_rules?: boolean;
}

export const askFeatures = () => json<Features>('/logstore/api/v1/features');

let asked: Promise<Features> | undefined;
let known: Features | undefined;

// loadFeatures asks the store once, and again after a failure.
export function loadFeatures(): Promise<Features> {
  asked ??= askFeatures().then(
    (features) => {
      known = features;
      return features;
    },
    (error) => {
      asked = undefined;
      throw error;
    },
  );
  return asked;
}

// useFeatures returns undefined until the store has answered.
export function useFeatures(): Features | undefined {
  const [features, set] = useState(known);
  useEffect(() => {
    loadFeatures().then(set, () => undefined);
  }, []);
  return features;
}
