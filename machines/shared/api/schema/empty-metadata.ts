/** The metadata of documents that are not stored, such as bookmarks and discovery. */
import { type Features, isEnabled } from '../versions/features.ts'

/** Returns how Go encodes an `ObjectMeta` without any field set. */
export const getEmptyObjectMeta = (features: Features): { readonly creationTimestamp?: null } =>
  isEnabled(features, 'OmitZeroCreationTimestamp') ? {} : { creationTimestamp: null }
