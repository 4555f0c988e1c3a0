/** Assigns the default IngressClass to an Ingress that names none (plugin/pkg/admission/network/defaultingressclass). */

import { findDefaultClass } from '#api/meta/default-class'
import type { ApiObject } from '#protocol/objects'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { isCreateRequestFor, type MutatingAdmissionPlugin } from './plugin.ts'

export const defaultIngressClassPlugin: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'ingresses.networking.k8s.io')) return object
  const { metadata, spec } = object as ApiObject & { readonly spec?: { readonly ingressClassName?: string } }
  if ((spec?.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class']) !== undefined) return object
  const classes = getResourceCache(attempt.cache, 'ingressclasses.networking.k8s.io').objects
  const defaultClass = findDefaultClass(classes, ['ingressclass.kubernetes.io/is-default-class'])
  return defaultClass === undefined
    ? object
    : { ...object, spec: { ...spec, ingressClassName: defaultClass.metadata.name } }
}
