/** Drops the Node fields of disabled and removed features (`dropDisabledFields` in pkg/registry/core/node). */
import { omitNestedFields } from '#api/schema/omit-fields'
import type { ResourceInfo } from '#api/schema/schema'
import { isEnabled } from '#api/versions/features'
import type { RegistryStrategy } from './registry-strategy.ts'

export const withoutDisabledNodeFields = (
  base: RegistryStrategy,
  { features }: ResourceInfo,
): Partial<RegistryStrategy> => ({
  // Unlike other kinds, a Node keeps the status that it is created with.
  prepareForCreate: (node) => {
    // Upstream drops `status.features` only here, not in a status update.
    const gated = isEnabled(features, 'SupplementalGroupsPolicy') ? [] : ['features']
    return omitNestedFields(omitNestedFields(node, 'spec', 'configSource'), 'status', 'config', ...gated)
  },
  prepareForUpdate: (next, previous) => omitNestedFields(base.prepareForUpdate(next, previous), 'spec', 'configSource'),
  prepareForStatus: (next, previous, at) =>
    omitNestedFields(base.prepareForStatus(next, previous, at), 'status', 'config'),
})
