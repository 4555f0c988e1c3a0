/** The built-in API of a release. */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { createApiProfile } from '../schema/profile.ts'
import type { ApiProfile } from '../schema/schema.ts'
import type { Features } from './features.ts'
import { definitions } from './v1.32/definitions.generated.ts'
import { resources } from './v1.32/resources.generated.ts'

/** Each set of features has its own schemas, so that what is cached by schema may depend on gates. */
export const getApiProfile = memoizeByIdentity(
  (features: Features): ApiProfile => createApiProfile(features, definitions, resources),
)
