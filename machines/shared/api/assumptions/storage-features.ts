/** The part of the registry in `features.ts` that concerns volumes. */

import type { SimulationGap } from '#runtime/actor/contract'

export const STORAGE_GAPS = {
  'attached-volume': {
    category: 'unmodelled',
    assumed:
      'Inline disks and block volumes without a CSI driver mount at once, without Multi-Attach errors. An inline disk starts empty in each pod.',
    override: 'Use a PersistentVolume with `spec.csi`.',
  },
  'remote-volume': {
    category: 'unmodelled',
    assumed: 'NFS, inline CSI and other remote volumes start empty, and their server or driver accepts every mount.',
    override: 'Test the mount on a real cluster.',
  },
  'volume-data-source': {
    category: 'unmodelled',
    assumed: 'Clones, snapshots and populators are ignored: the volume starts empty.',
    override: 'Write the data with an init container or a Job.',
  },
  'csi-driver': {
    category: 'assumed',
    assumed: 'An unknown storage driver is installed, and provisions, attaches and expands any volume on any node.',
    override: 'Use the `cloud` option for zonal disks, or `csi: false` to run your own provisioner and attacher.',
  },
  'storage-parameter': {
    category: 'assumed',
    assumed:
      'StorageClass parameters and the Secrets of CSI volumes are valid, and have no effect except to select a regional disk.',
    override: 'Restrict zones with `allowedTopologies`, or create the PersistentVolume yourself.',
  },
  'tmpfs-limit': {
    category: 'unmodelled',
    assumed: 'Writes to a memory-backed emptyDir succeed beyond its sizeLimit and the memory limit.',
    override: 'Declare the usage with `memory` in the `orrery.dev/behaviour` annotation.',
  },
  'volume-capacity': {
    category: 'unmodelled',
    assumed: 'Writes to a PersistentVolume succeed beyond its capacity.',
    override: 'Request more storage, or test the full volume on a real cluster.',
  },
  'file-ownership': {
    category: 'assumed',
    assumed: 'A user other than root can read and write a volume, whatever its owner and its modes allow.',
    override: 'Set `fsGroup` or a readable `defaultMode`. NFS and hostPath volumes ignore `fsGroup`.',
  },
  'block-device': {
    category: 'assumed',
    assumed: 'A raw block volume is attached, but the container gets no device file.',
    override: 'Use `volumeMode: Filesystem` to test what is written.',
  },
  'single-pod-volume': {
    category: 'assumed',
    assumed: 'A pod that bypasses the scheduler mounts a ReadWriteOncePod claim even if another pod uses it.',
    override: 'Replace `nodeName` by a `nodeSelector`.',
  },
  'storage-capacity': {
    category: 'assumed',
    assumed: 'A CSI driver has room for every volume, and publishes no CSIStorageCapacity.',
    override: 'Run your own provisioner with `csi: false`.',
  },
  'host-path': {
    category: 'assumed',
    assumed: 'A hostPath or local volume that must already exist does so on every node, with the right type.',
    override: 'Check the path on your nodes, or use `DirectoryOrCreate` or `FileOrCreate`.',
  },
  'nested-path': {
    category: 'assumed',
    assumed:
      'Host or NFS paths share no files if one lies inside the other. A `subPath` mount does not follow a rename, and shares no writes once its file is removed.',
    override:
      'Mount the same path in both places, and select the inner directory with `subPath`. Mount the parent of a path that is replaced.',
  },
  'unreachable-storage': {
    category: 'assumed',
    assumed:
      'Writes succeed while a node cannot reach its storage. They are stored later, and replace what other nodes wrote to those files meanwhile. Real ones may block or fail.',
    override: 'Also inject the fault `pause` into the pods that write.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
