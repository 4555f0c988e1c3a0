/** The API of Kubernetes 1.32, from which most reference data was recorded. */
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { toServedApi } from '#machines/control-plane/kube-apiserver/served-resources'
import { RECORDED_RELEASE } from '#test/reference/recorded-release'

export const features = resolveFeatures(RECORDED_RELEASE)
export const profile = getApiProfile(features)
export const BUILT_IN_API = toServedApi(features, [])
