/** Drops the Node fields of disabled and removed features (`dropDisabledFields` in pkg/registry/core/node). */
import { omitNestedFields } from '#api/schema/omit-fields'
import type { RegistryStrategy } from './registry-strategy.ts'

export const withoutDisabledNodeFields = (base: RegistryStrategy): Partial<RegistryStrategy> => ({
  // Unlike other kinds, a Node keeps the status that it is created with.
  prepareForCreate: (node) => omitNestedFields(omitNestedFields(node, 'spec', 'configSource'), 'status', 'config'),
  prepareForUpdate: (next, previous) => omitNestedFields(base.prepareForUpdate(next, previous), 'spec', 'configSource'),
  prepareForStatus: (next, previous, at) =>
    omitNestedFields(base.prepareForStatus(next, previous, at), 'status', 'config'),
})
