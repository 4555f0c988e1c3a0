/**
 * The cluster option `provided`, which lists the objects that a team's cluster has and its manifests lack:
 *
 * ```yaml
 * provided:
 *   namespace/books: []
 *   books/secret/ledger-login: [password]
 *   books/secret/ledger-database: { url: 'postgres://postgres:5432/app' }
 * ```
 *
 * This file checks the form of the option. The kinds are looked up at set-up, when the manifests' CRDs are known.
 */

import * as v from 'valibot'
import { getErrorMessage } from '#actor-model/base/error-message'
import { isRecord } from '#base/collections/records'
import { expecting, listOf, mapOf, stringOf } from '#base/schema'
import { splitObjectName } from '../names/object-name.ts'

/**
 * Objects that a cluster already has. Each name has the form `KIND/NAME` or `NAMESPACE/KIND/NAME`. Its value lists the
 * keys of a Secret or a ConfigMap, and is empty for any other kind. A key that ends in `/` is one that the object lacks:
 * a `subPath` may name it, and then mounts an empty directory, as the kubelet does.
 *
 * In place of the list, a map gives each key a value, or `null` for the value `placeholder`. Write stand-ins, such as
 * `{ url: 'postgres://postgres:5432/app' }`, and never real credentials.
 */
export type ProvidedObjects = Readonly<Record<string, readonly string[] | Readonly<Record<string, string | null>>>>

type ProvidedEntry = ProvidedObjects[string]

export const listEntryKeys = (entry: ProvidedEntry): readonly string[] =>
  Array.isArray(entry) ? entry : Object.keys(entry)

/** Returns the stand-in values of an entry, without the keys that have none. */
export function getEntryValues(entry: ProvidedEntry): Readonly<Record<string, string>> {
  if (Array.isArray(entry)) return {}
  return Object.fromEntries(Object.entries(entry).flatMap(([key, value]) => (value === null ? [] : [[key, value]])))
}

/** Returns how `provided` lists a key that an object lacks, although a `subPath` mounts it. */
export const toEmptyDirectoryKey = (key: string): string => `${key}/`

/** Returns those keys of an entry that the object has. */
export const listPresentKeys = (keys: readonly string[]): string[] => keys.filter((key) => !key.endsWith('/'))

const nameSchema = v.pipe(
  v.string(),
  v.rawCheck(({ dataset, addIssue }) => {
    // The parser of names would quote a value that stands in the name.
    if (/=|\/.*\/.*\//.test(String(dataset.value)))
      return addIssue({ message: 'expected KIND/NAME or NAMESPACE/KIND/NAME. List keys and values after the name' })
    try {
      splitObjectName(dataset.value, { call: 'invalid name' })
    } catch (error) {
      addIssue({ message: getErrorMessage(error) })
    }
  }),
)

const keySchema = stringOf('a key of letters, digits, "-", "_" and "."', (key) => /^[\w.-]+\/?$/.test(key))
const keysSchema = listOf(
  keySchema,
  expecting(
    "a list of keys such as [url], keys with values such as { url: 'db:5432' }, or [] for an object without keys",
  ),
)

const valueSchema = v.nullable(v.string(expecting("a string in quotes, such as '5432', or null")))
const absentValueSchema = v.null('a key that ends in "/" is one that the object lacks, so write null as its value')
const valuesSchema = mapOf<string | null, string | null>(valueSchema, keySchema, (key) =>
  key.endsWith('/') ? absentValueSchema : valueSchema,
)

// Unlike a plain union, this reports the error of the form that the user has chosen.
const chosenSchema = v.lazy((input) => (isRecord(input) ? valuesSchema : keysSchema))
const entrySchema: v.GenericSchema<ProvidedEntry> = {
  ...v.union([keysSchema, valuesSchema]),
  '~run': (dataset, config) => chosenSchema['~run'](dataset, config),
}

export const providedSchema: v.GenericSchema<ProvidedObjects> = mapOf(entrySchema, nameSchema)
