/**
 * Finds the problems of a run with faults that its final state does not show, by comparing its writes with those of the
 * runs without faults. There are two: extra objects, and Secret values that are generated twice. For example, a
 * controller that has crashed generates a new password, and overwrites the one that a database already uses.
 */

import { groupBy } from '#actor-model/base/collections'
import type { DiagnosticInput, Harm } from '../../engine/verdict.ts'
import { getId } from '../normalized-state.ts'
import { decodeText, listSecretEntries } from '../secret-values.ts'
import { findExtraObjects } from './extra-objects.ts'
import { learnTemplate, matchTemplate, PEM_BLOCK } from './generated-values.ts'
import type { Reference } from './learn.ts'
import { listOwnControllers } from './observed-run.ts'
import { hasSucceeded, type WriteObserver } from './writes.ts'

const SECRET_OVERWRITE_PROPERTY = 'a generated value in a Secret is not overwritten'

/** Reports the extra objects and overwritten Secret values that a run with faults has, but no run without faults. */
export function findExtraWrites(reference: Reference, observer: WriteObserver): readonly DiagnosticInput[] {
  const { systemUnderTest, referenceRun, observers, periodic } = reference
  const scope = {
    controllers: listOwnControllers(systemUnderTest),
    untilMs: referenceRun.observer.finalCluster.now,
    periodic,
  }
  const [first = [], ...others] = observers.map((expected) => findExtraObjects(observer, expected, scope))
  const extraObjects = first.filter(({ property }) =>
    others.every((list) => list.some((each) => each.property === property)),
  )
  return [...extraObjects, ...findOverwrittenSecrets(reference, observer)]
}

/** Finds Secret values that were generated twice, which breaks clients of the first value. PEM data is exempt. */
function findOverwrittenSecrets(reference: Reference, observer: WriteObserver): readonly DiagnosticInput[] {
  const property = SECRET_OVERWRITE_PROPERTY
  const harms: Harm[] = []
  const { observers, referenceRun, options } = reference
  for (const { object, key, values } of listSecretHistories(
    reference,
    observer,
    referenceRun.observer.finalCluster.now,
  )) {
    const isIgnored = options.ignoredFields?.some((field) => field === key || field === 'data')
    if (values.length === 1 || isIgnored) continue
    const usual = observers.map((each) =>
      listSecretHistories(reference, each).filter((other) => other.object === object && other.key === key),
    )
    const texts = usual.map((histories) => histories.flatMap((history) => history.values))
    const isWrittenOnce = usual.flat().every((history) => history.values.length === 1)
    const isGenerated = texts.every(({ length }) => length > 0) && new Set(texts.map(String)).size > 1
    if (!isWrittenOnce || !isGenerated) continue
    const template = learnTemplate(texts.flat())
    const generated = values.filter((value) => !PEM_BLOCK.test(value) && matchTemplate(template, value) !== undefined)
    if (generated.length < 2) continue
    const message = `${object} data.${key} had ${generated.length} values, and 1 without faults`
    harms.push({ property, object, difference: `data.${key}`, message })
  }
  const details = harms.map(({ message }) => message)
  return harms.length === 0 ? [] : [{ kind: 'invariant', property, message: property, details, harms }]
}

/** Lists the distinct values that each key of each Secret had after the writes of the user's controllers. */
function listSecretHistories({ systemUnderTest }: Reference, { apiWrites }: WriteObserver, untilMs = Infinity) {
  const controllers = listOwnControllers(systemUnderTest)
  const entries = apiWrites
    .filter((write) => write.atMs <= untilMs && hasSucceeded(write) && controllers.includes(write.controller ?? ''))
    .flatMap(({ response }) => response?.object ?? [])
    .flatMap((secret) => listSecretEntries(secret).map(([key, value]) => ({ secret, key, value })))
  return groupBy(entries, ({ secret, key }) => `${secret.metadata.uid} ${key}`).map((group) => ({
    object: getId(group[0].secret),
    key: group[0].key,
    values: [...new Set(group.map(({ value }) => decodeText(value)))],
  }))
}
