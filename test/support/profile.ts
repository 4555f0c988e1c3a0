/** The API of Kubernetes 1.32, from which most reference data was recorded. */
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { toServedApi } from '#control-plane/kube-apiserver/served-resources'

export const features = resolveFeatures({ kubernetesVersion: '1.32' })
export const profile = getApiProfile(features)
export const BUILT_IN_API = toServedApi(features, [])
