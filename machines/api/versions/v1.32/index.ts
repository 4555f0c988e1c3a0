/** Kubernetes v1.32: its resources and their schemas. */
import type { ApiProfile } from '../../schema/schema.ts'
import { resolveFeatures } from '../features.ts'
import { getApiProfile } from '../profile.ts'

const profile: ApiProfile = getApiProfile(resolveFeatures({ kubernetesVersion: '1.32' }))
export default profile
