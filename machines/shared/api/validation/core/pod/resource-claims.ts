/** Validation of a Pod's references to ResourceClaims. */

import type { core } from '#protocol/objects'
import { validateDns1123Label, validateDns1123Subdomain } from '../../common/formats.ts'
import type { ErrorList } from '../../field-errors.ts'
import {
  addInvalidFieldErrors,
  elideGoStruct,
  fieldDuplicate,
  fieldInvalid,
  fieldNotFound,
  fieldRequired,
} from '../../field-errors.ts'
import { listContainers } from './list-containers.ts'

const SOURCES = ['resourceClaimName', 'resourceClaimTemplateName'] as const

export function validatePodResourceClaims(errors: ErrorList, field: string, spec: core.PodSpec): void {
  const names = new Set<string>()
  for (const [i, claim] of (spec.resourceClaims ?? []).entries()) {
    const childPath = `${field}.resourceClaims[${i}]`
    const { name = '' } = claim
    if (name === '') errors.push(fieldRequired(`${childPath}.name`))
    else if (names.has(name)) errors.push(fieldDuplicate(`${childPath}.name`, name))
    else addInvalidFieldErrors(errors, `${childPath}.name`, name, validateDns1123Label(name))
    if (name !== '') names.add(name)
    const sources = SOURCES.filter((source) => claim[source] !== undefined)
    const detail =
      sources.length === 0
        ? 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`'
        : 'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified'
    if (sources.length !== 1) errors.push(fieldInvalid(childPath, elideGoStruct('core.PodResourceClaim'), detail))
    for (const source of sources)
      addInvalidFieldErrors(
        errors,
        `${childPath}.${source}`,
        claim[source],
        validateDns1123Subdomain(claim[source] ?? ''),
      )
  }
  for (const [path, { resources }] of [...listContainers(field, spec), [field, spec] as const])
    validateClaimUses(errors, `${path}.resources.claims`, resources?.claims ?? [], names)
}

function validateClaimUses(
  errors: ErrorList,
  field: string,
  claims: readonly { readonly name?: string; readonly request?: string }[],
  declared: ReadonlySet<string>,
): void {
  for (const [i, { name = '', request = '' }] of claims.entries()) {
    const childPath = `${field}[${i}]`
    if (name === '') {
      errors.push(fieldRequired(childPath))
      continue
    }
    if (request !== '') addInvalidFieldErrors(errors, `${childPath}.request`, request, validateDns1123Label(request))
    // A use without a request covers all requests of the claim.
    const overlaps = claims
      .slice(0, i)
      .some((other) => other.name === name && (request === '' || !other.request || other.request === request))
    if (overlaps) errors.push(fieldDuplicate(childPath, name))
    if (declared.has(name)) continue
    const error = fieldNotFound(childPath, name)
    const choices = declared.size === 0 ? ' which is empty' : `: ${[...declared].sort().join(', ')}`
    errors.push({
      ...error,
      message: `${error.message}: must be one of the names in pod.spec.resourceClaims${choices}`,
    })
  }
}
