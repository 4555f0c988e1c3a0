/**
 * Conversion with the strategy None: each version's schema drops the fields that it lacks, and the storage version's
 * defaults apply on every read (`unstructuredSchemaCoercer` in apiextensions-apiserver).
 */
import { deepFreeze } from '#base/collections/deep-freeze'
import type { ApiObject } from '#protocol/objects'
import { applyDefaults } from '../defaults/defaults.ts'
import { decodeObject } from '../schema/decoding.ts'
import { type ApiProfile, findResourceByKind, type ResourceInfo, type Schema } from '../schema/schema.ts'

/** Returns what remains of an object in storage. Leaves `apiVersion`, and objects of built-in resources, unchanged. */
export function coerceToStorageSchema({ storageSchema }: ResourceInfo, object: ApiObject): ApiObject {
  return storageSchema === undefined ? object : coerce(storageSchema, object, true)
}

/** Returns the fields of a stored object that a client of the requested version sees. */
export function coerceToServedSchema(requested: ResourceInfo, object: ApiObject): ApiObject {
  const { schema, storageSchema = schema } = requested
  const stored = coerceToStorageSchema(requested, object)
  return schema === storageSchema ? stored : coerce(schema, stored, false)
}

/** With a conversion webhook, an object is pruned and defaulted by the version in which it was stored. */
export function coerceToOwnSchema(profile: ApiProfile, stored: ApiObject): ApiObject {
  const version = findResourceByKind(profile, stored.apiVersion, stored.kind)
  return version === undefined ? stored : deepFreeze(coerce(version.schema, stored, true))
}

function coerce(schema: Schema, object: ApiObject, setsDefaults: boolean): ApiObject {
  const { metadata, ...content } = object
  const pruned = decodeObject(schema, content, true).value
  const result = setsDefaults ? applyDefaults({ schema, custom: true }, pruned) : pruned
  return result === content ? object : { ...(result as ApiObject), metadata }
}
