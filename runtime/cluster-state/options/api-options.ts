/** The schemas of the options that hold API objects and resource definitions. */

import * as v from 'valibot'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { Schema } from '#api/schema/schema'
import {
  amountOf,
  booleanSchema,
  closedObject,
  listOf,
  oneOf,
  openObject,
  stringOf,
  stringSchema,
  wholeNumber,
} from '#base/schema'
import { parseTime } from '#base/time/time'
import { toApiObject } from '#manifests/typed-objects'
import type { ApiObject } from '#protocol/objects'
import type { Manifest } from '../queries/resource-types.ts'

const kindSchema = stringOf('a kind such as "Widget"')

const singleObjectSchema = openObject<ApiObject>({
  apiVersion: stringOf('an API version such as "apps/v1"'),
  kind: kindSchema,
  metadata: v.pipe(
    openObject<ApiObject['metadata']>({
      name: v.optional(stringSchema),
      namespace: v.optional(stringSchema),
      creationTimestamp: v.nullish(
        stringOf('a time such as "2026-01-01T00:00:00Z"', (time) => !Number.isNaN(parseTime(time))),
      ),
    }),
    v.check(({ name, generateName }) => Boolean(name ?? generateName), 'needs a name'),
  ),
})
const listKindSchema = v.object({ kind: v.pipe(v.string(), v.endsWith('List')) })

/** An object or a List. Only what identifies an object is checked here; the API server validates the rest. */
export const apiObjectSchema: v.GenericSchema<Manifest, ApiObject> = v.lazy((input) => {
  const object = toApiObject(input)
  const schema = v.is(listKindSchema, object) ? objectListSchema : singleObjectSchema
  const converted = v.pipe(
    v.any(),
    v.transform(() => object),
    schema,
  )
  return (object === input ? schema : converted) as v.GenericSchema<Manifest, ApiObject>
})
const objectListSchema = openObject<ApiObject>({ items: v.nullish(listOf(apiObjectSchema)) })

const nameSchema = (example: string) =>
  stringOf(`a lowercase name such as "${example}"`, (name) => /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(name))

const printerColumnSchema = closedObject({
  name: stringSchema,
  type: oneOf<string>(['integer', 'number', 'string', 'boolean', 'date']),
  jsonPath: stringSchema,
  format: v.exactOptional(stringSchema),
  description: v.exactOptional(stringSchema),
  priority: v.exactOptional(wholeNumber(0)),
})

const scalePathsSchema = closedObject({
  specReplicasPath: stringSchema,
  statusReplicasPath: stringSchema,
  labelSelectorPath: v.exactOptional(stringSchema),
})

/** The fields have the meaning of those of a CustomResourceDefinition. */
export const customResourceSchema: v.GenericSchema<CustomResourceOptions> = closedObject({
  plural: nameSchema('widgets'),
  singular: v.exactOptional(nameSchema('widget')),
  group: nameSchema('example.com'),
  version: nameSchema('v1'),
  kind: kindSchema,
  listKind: v.exactOptional(kindSchema),
  namespaced: booleanSchema,
  shortNames: v.exactOptional(listOf(nameSchema('wd'))),
  categories: v.exactOptional(listOf(nameSchema('all'))),
  subresources: v.exactOptional(listOf(oneOf(['status', 'scale']))),
  schema: v.exactOptional(openObject<Schema>()),
  printerColumns: v.exactOptional(listOf(printerColumnSchema)),
  selectableFields: v.exactOptional(listOf(stringSchema)),
  scale: v.exactOptional(scalePathsSchema),
  storageVersion: v.exactOptional(nameSchema('v1')),
  storageSchema: v.exactOptional(openObject<Schema>()),
  deprecationWarning: v.exactOptional(stringSchema),
  establishedAt: v.exactOptional(amountOf('milliseconds')),
  terminating: v.exactOptional(v.literal(true)),
  servedBy: v.exactOptional(stringSchema),
})
