import { isSimulatorLoaded } from '#base/simulator-presence'
import { type Cluster, isClusterInstance } from '#on-demand/runtime/cluster/cluster'

/** Like `instanceof Cluster`, but does not load the simulator. */
export const isCluster = (value: unknown): value is Cluster => isSimulatorLoaded() && isClusterInstance(value)
