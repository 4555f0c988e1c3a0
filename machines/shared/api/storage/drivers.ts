import { getOwnProperty } from '#base/collections/own-property'

/** Maps in-tree cloud disk plugins to the CSI drivers that replaced them (csi-translation-lib). */
const CSI_DRIVER_BY_IN_TREE_PLUGIN: Readonly<Record<string, string>> = {
  'kubernetes.io/aws-ebs': 'ebs.csi.aws.com',
  'kubernetes.io/azure-disk': 'disk.csi.azure.com',
  'kubernetes.io/cinder': 'cinder.csi.openstack.org',
  'kubernetes.io/gce-pd': 'pd.csi.storage.gke.io',
}
/** Returns the CSI driver for a migrated in-tree provisioner, and any other provisioner name unchanged. */
export const toCsiDriverName = (provisioner: string): string =>
  getOwnProperty(CSI_DRIVER_BY_IN_TREE_PLUGIN, provisioner) ?? provisioner

/** Whether the driver's volumes are a cloud's block devices. That of EKS Auto Mode replaces no in-tree plugin. */
export const isCloudDiskDriver = (driver: string): boolean =>
  driver === 'ebs.csi.eks.amazonaws.com' || Object.values(CSI_DRIVER_BY_IN_TREE_PLUGIN).includes(driver)
