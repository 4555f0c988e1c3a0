/** Decides which of a CRD's requested names are accepted (`NamingConditionController.calculateNamesAndConditions`). */

import { type CrdCondition, type CrdNames, type CustomResourceDefinition, withCrdCondition } from '#api/crd/crd'
import { findStatusCondition } from '#api/meta/conditions'
import { semanticEqual } from '#base/collections/equality'

interface UsedNames {
  readonly resources: ReadonlySet<string>
  readonly kinds: ReadonlySet<string>
}
const NO_NAMES: CrdNames = { plural: '', kind: '' }
const getAcceptedNames = ({ status }: CustomResourceDefinition): CrdNames => status?.acceptedNames ?? NO_NAMES

/** Returns the names already accepted for any CRD in the group, including the one being synced. */
function getUsedNamesInGroup(group: string, crds: readonly CustomResourceDefinition[]): UsedNames {
  const acceptedNames = crds.filter(({ spec }) => spec.group === group).map(getAcceptedNames)
  return {
    resources: new Set(
      acceptedNames.flatMap(({ plural, singular = '', shortNames = [] }) => [plural, singular, ...shortNames]),
    ),
    kinds: new Set(acceptedNames.flatMap(({ kind, listKind = '' }) => [kind, listKind])),
  }
}

/** Returns the CRD with updated accepted names and conditions, or undefined if nothing changes. */
export function calculateCrdNamesAndConditions(
  crd: CustomResourceDefinition,
  crds: readonly CustomResourceDefinition[],
  at: number,
): CustomResourceDefinition | undefined {
  const [requested, accepted] = [crd.spec.names, getAcceptedNames(crd)]
  if (semanticEqual(requested, accepted)) return undefined
  const { names, conflict } = resolveNames(requested, accepted, getUsedNamesInGroup(crd.spec.group, crds))
  const condition = createCondition('NamesAccepted', conflict ?? ACCEPTED)
  const previous = findStatusCondition(crd.status, 'NamesAccepted')
  if (semanticEqual(names, accepted) && previous?.status === condition.status && previous.message === condition.message)
    return undefined
  const updated = { ...crd, status: { ...crd.status, acceptedNames: names } }
  return withCrdCondition(
    withCrdCondition(updated, condition, at),
    computeEstablishedCondition(crd, conflict === undefined),
    at,
  )
}

type ConditionFields = Omit<CrdCondition, 'type'>
const createCondition = (type: CrdCondition['type'], fields: ConditionFields): CrdCondition => ({ type, ...fields })
const ACCEPTED: ConditionFields = { status: 'True', reason: 'NoConflicts', message: 'no conflicts found' }

/** An established CRD stays established, even if its new names conflict. */
function computeEstablishedCondition(crd: CustomResourceDefinition, accepted: boolean): CrdCondition {
  const previous = findStatusCondition(crd.status, 'Established')
  if (previous?.status === 'True' || (previous !== undefined && !accepted)) return previous
  return createCondition(
    'Established',
    accepted
      ? { status: 'False', reason: 'Installing', message: 'the initial names have been accepted' }
      : { status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' },
  )
}

/** Accepts each requested name that is free, and reports the last conflict. */
function resolveNames(requested: CrdNames, accepted: CrdNames, { resources, kinds }: UsedNames) {
  let conflict: ConditionFields | undefined
  const resolved: { -readonly [K in keyof CrdNames]: CrdNames[K] } = { ...accepted }
  const acceptIfFree = (reason: string, errors: readonly string[], accept: () => void): void => {
    if (errors.length === 0) accept()
    else conflict = { status: 'False', reason: `${reason}Conflict`, message: aggregateErrors(errors) }
  }
  acceptIfFree(
    'Plural',
    findConflicts(requested.plural, accepted.plural, resources),
    () => (resolved.plural = requested.plural),
  )
  acceptIfFree('Singular', findConflicts(requested.singular, accepted.singular, resources), () =>
    copyName(resolved, 'singular', requested),
  )
  const newShortNames = (requested.shortNames ?? []).filter((name) => accepted.shortNames?.includes(name) !== true)
  acceptIfFree(
    'ShortNames',
    newShortNames.flatMap((name) => findConflicts(name, '', resources)),
    () => copyName(resolved, 'shortNames', requested),
  )
  acceptIfFree('Kind', findConflicts(requested.kind, accepted.kind, kinds), () => (resolved.kind = requested.kind))
  acceptIfFree('ListKind', findConflicts(requested.listKind, accepted.listKind, kinds), () =>
    copyName(resolved, 'listKind', requested),
  )
  copyName(resolved, 'categories', requested)
  return { names: resolved as CrdNames, conflict }
}

/** Copies a requested name, or deletes the accepted name if it is no longer requested. */
function copyName<K extends keyof CrdNames>(
  names: { -readonly [N in keyof CrdNames]: CrdNames[N] },
  name: K,
  requested: CrdNames,
): void {
  if (requested[name] === undefined) delete names[name]
  else names[name] = requested[name]
}

const findConflicts = (requested = '', accepted = '', usedNames: ReadonlySet<string>): readonly string[] =>
  requested === accepted || !usedNames.has(requested) ? [] : [`"${requested}" is already in use`]

/** Joins error messages as `utilerrors.Aggregate` does. */
const aggregateErrors = (errors: readonly string[]): string =>
  errors.length === 1 ? (errors[0] as string) : `[${errors.join(', ')}]`
