import { loadFeatures } from '../features';
import { loadReport } from '../usage/report';
import { usePoll } from './poll';

// useUsage polls the status of Usage, and says which place shows its details. An operator of several tenants gets the
// losses of all of them.
export const useUsage = () =>
  usePoll(async (signal) => {
    // The features need a tenant, which an operator may not have chosen.
    const all = await loadFeatures().then(
      ({ admin, tenant }) => !!(admin && tenant),
      () => true,
    );
    return { ...(await loadReport(all, { traffic: 'false' }, signal)), place: all ? 'usage?tenants=all' : 'usage' };
  }, 10000);
