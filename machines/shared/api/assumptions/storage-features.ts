/** The part of the registry in `features.ts` that concerns volumes. */

import type { SimulationGap } from '#actor-model/contract'

export const STORAGE_GAPS = {
  'attached-volume': {
    category: 'unmodelled',
    assumed:
      'The simulator does not simulate attaching a disk that is declared directly in a pod, or that has no CSI driver. Such a volume mounts at once and never causes a Multi-Attach error. A disk that is declared in a pod starts empty in each pod.',
    override: 'Use a PersistentVolume with `spec.csi`.',
  },
  'remote-volume': {
    category: 'unmodelled',
    assumed:
      'The simulator does not simulate the server or driver behind an NFS, inline CSI or other remote volume. The volume starts empty and every mount succeeds, even if the address is wrong.',
    override: 'Test the mount on a real cluster.',
  },
  'volume-data-source': {
    category: 'unmodelled',
    assumed: 'The simulator does not simulate volume clones, snapshots or populators, so this volume starts empty.',
    override: 'Write the data with an init container or a Job.',
  },
  'csi-driver': {
    category: 'assumed',
    assumed:
      'The simulator does not know this storage driver. It assumed that the driver is installed, and can provision, attach and expand any volume on any node. Real volumes may be limited to one zone or node.',
    override:
      'Set the `cloud` option to get disks that belong to a zone, or set `csi: false` to run your own provisioner and attacher.',
  },
  'storage-parameter': {
    category: 'assumed',
    assumed:
      'The simulator assumed that the parameters of this StorageClass, or the Secrets of this CSI volume, are valid. It ignores them, except for those that select a regional disk. With a wrong value, a real volume is not created or mounted.',
    override: 'Restrict zones with `allowedTopologies`, or create the PersistentVolume yourself.',
  },
  'tmpfs-limit': {
    category: 'unmodelled',
    assumed:
      'The simulator does not enforce the size of an emptyDir with `medium: Memory`. Writes succeed beyond its `sizeLimit` and the memory limit, whereas real writes would fail or get the container killed.',
    override: 'Declare that usage as `memory` in the `orrery.dev/behaviour` annotation.',
  },
  'volume-capacity': {
    category: 'unmodelled',
    assumed:
      'A container wrote more to a PersistentVolume than its capacity. The simulator does not enforce the capacity, whereas a real write would usually fail with "no space left on device".',
    override: 'Request more storage, or test the full volume on a real cluster.',
  },
  'file-ownership': {
    category: 'assumed',
    assumed:
      'This container does not run as root, and the simulator assumed that it may read and write the volume anyway. On a real cluster, the owner or the mode of the files may cause "permission denied".',
    override:
      'Set `fsGroup` in the pod, or a `defaultMode` that the user can read. NFS and hostPath volumes ignore `fsGroup`.',
  },
  'block-device': {
    category: 'assumed',
    assumed:
      'The simulator attached this raw block volume, but gives the container no device file for it. It assumed that the test does not depend on what is written to the device.',
    override: 'Use `volumeMode: Filesystem` to test what is written.',
  },
  'single-pod-volume': {
    category: 'assumed',
    assumed:
      "This pod sets `nodeName`, so it bypasses the scheduler's check of its ReadWriteOncePod claim. The simulator assumed that the pod can mount the claim even if another pod uses it. A real kubelet may refuse that.",
    override: 'Replace `nodeName` with a `nodeSelector`.',
  },
  'storage-capacity': {
    category: 'assumed',
    assumed:
      'The simulator assumed that this CSI driver has room for every volume, and creates no CSIStorageCapacity objects. On a real cluster, a pod stays Pending if no node has enough storage.',
    override: 'Set `csi: false`, and run your own provisioner.',
  },
  'host-path': {
    category: 'assumed',
    assumed:
      'This hostPath or local volume needs a path that already exists. The simulator assumed that every node has the path, with the right type. On a real node without it, the pod does not start.',
    override: 'Check the path on your nodes, or use the hostPath type `DirectoryOrCreate` or `FileOrCreate`.',
  },
  'nested-path': {
    category: 'assumed',
    assumed:
      'The simulator assumed that two mounts share no files, although they may on a real cluster. That happens if one hostPath or NFS path lies inside another, or if the file or directory behind a `subPath` is renamed or removed.',
    override:
      'Mount the same path in both places, and select the inner directory with `subPath`. If a path gets replaced, mount its parent directory.',
  },
  'unreachable-storage': {
    category: 'assumed',
    assumed:
      'A node could not reach its storage, and the simulator assumed that writes succeed anyway. They are stored once the storage is reachable, and overwrite what other nodes wrote to the same files. Real writes may block or fail.',
    override: 'Also inject the fault `pause` into the pods that write, to simulate blocked writes.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
