import { useLocalCluster } from '../../node/test/local-cluster.ts';
import { storeSuite } from './store-suite.ts';

describe('HoldfastStore', () => {
  const nodes = useLocalCluster();
  storeSuite(() => nodes.cluster);
});
