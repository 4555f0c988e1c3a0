/**
 * Selects the StorageClass for a PVC that does not specify one (`GetDefaultClass` in
 * k8s.io/kubernetes/pkg/volume/util).
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiObject } from '#protocol/objects'
import { findDefaultClass } from '../meta/default-class.ts'

const DEFAULT_CLASS_ANNOTATION = 'storageclass.kubernetes.io/is-default-class'
/** The deprecated beta annotation is still honoured. */
const BETA_DEFAULT_CLASS_ANNOTATION = 'storageclass.beta.kubernetes.io/is-default-class'

/** If several StorageClasses are marked as default, returns the newest, breaking ties by name. */
export function findDefaultStorageClass<T extends ApiObject>(classes: SortedMap<T>): T | undefined {
  return findDefaultClass(classes, [DEFAULT_CLASS_ANNOTATION, BETA_DEFAULT_CLASS_ANNOTATION])
}
