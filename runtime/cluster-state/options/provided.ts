/**
 * The cluster option `provided`, which lists the objects that a team's cluster has and its manifests lack:
 *
 * ```yaml
 * provided:
 *   namespace/books: []
 *   books/secret/ledger-database: [url]
 * ```
 *
 * This file checks the form of the option. The kinds are looked up at set-up, when the manifests' CRDs are known.
 */

import * as v from 'valibot'
import { getErrorMessage } from '#actor-model/base/error-message'
import { expecting, listOf, mapOf, stringOf } from '#base/schema'
import { splitObjectName } from '../names/object-name.ts'

/**
 * Objects that a cluster already has. Each name has the form `KIND/NAME` or `NAMESPACE/KIND/NAME`. Its value lists the
 * keys of a Secret or a ConfigMap, and is empty for any other kind. A key that ends in `/` is one that the object lacks:
 * a `subPath` may name it, and then mounts an empty directory, as the kubelet does.
 */
export type ProvidedObjects = Readonly<Record<string, readonly string[]>>

/** Returns how `provided` lists a key that an object lacks, although a `subPath` mounts it. */
export const toEmptyDirectoryKey = (key: string): string => `${key}/`

/** Returns those keys of an entry that the object has. */
export const listPresentKeys = (keys: readonly string[]): string[] => keys.filter((key) => !key.endsWith('/'))

const nameSchema = v.pipe(
  v.string(),
  v.rawCheck(({ dataset, addIssue }) => {
    try {
      splitObjectName(dataset.value, { call: 'invalid name' })
    } catch (error) {
      addIssue({ message: getErrorMessage(error) })
    }
  }),
)

const keySchema = stringOf('a key of letters, digits, "-", "_" and "."', (key) => /^[\w.-]+\/?$/.test(key))
const keysSchema = listOf(keySchema, expecting('a list of keys such as [url], or [] for an object without keys'))

export const providedSchema: v.GenericSchema<ProvidedObjects> = mapOf(keysSchema, nameSchema)
