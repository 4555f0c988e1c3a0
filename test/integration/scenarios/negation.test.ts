/**
 * A shipped scenario must not pass with one of its conditions negated or one of its names misspelled.
 *
 * Two kinds of condition describe a moment instead of a lasting state, so their negation can hold too: `sometimes`, and
 * a `runUntil` that is false at its call. A `runUntil` that is true at its call is an assertion, and is negated.
 */

import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { loadScenarios } from '#cli/testing/test-files/load'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ListOptions } from '#runtime/cluster-state/names/selection'
import type { ClusterPredicate } from '#runtime/testing/engine/evaluation/condition'
import { executeScenario, type Scenario } from '#runtime/testing/scenario/scenario'
import { sampleRows } from '#test/support/soak'
import { fixedControllerScenario } from '../../../docs/examples/custom-controller/scenario.ts'
import { EXAMPLE_SCENARIOS } from './fixtures.ts'

const STARTER = fileURLToPath(new URL('../../../docs/examples/starter/web.test.ts', import.meta.url))
const starterScenarios = await loadScenarios(STARTER)
// The starter's first scenario has no condition to negate.
const SCENARIOS = [...starterScenarios.slice(1), ...Object.values(EXAMPLE_SCENARIOS), fixedControllerScenario]
/** Further names of one kind come from a loop, such as `note-1` to `note-40`. */
const NAMES_PER_KIND = 3

/** Receives each place that can be changed, and returns whether to change it. */
type Selector = (place: string, kind: string) => boolean

function mutate(original: Scenario, selects: Selector): Scenario {
  const body: Scenario['body'] = (context) => {
    let waits = 0
    const wrap = (place: string, condition: ClusterPredicate): ClusterPredicate =>
      selects(place, place) ? negate(condition) : condition
    misspellQueries(context.cluster, selects)
    return original.body({
      ...context,
      always: (name, condition) => context.always(name, wrap(`always ${name}`, condition as ClusterPredicate)),
      eventually: (name, condition, options) =>
        context.eventually(name, wrap(`eventually ${name}`, condition as ClusterPredicate), options),
      runUntil(condition, options) {
        const place = `runUntil ${++waits}`
        context.runUntil(condition(context.cluster) === true ? wrap(place, condition) : condition, options)
      },
    })
  }
  return { ...original, body }
}

const negate =
  (condition: ClusterPredicate): ClusterPredicate =>
  (cluster) => {
    const result = condition(cluster)
    return result === undefined ? undefined : !result
  }

/** A query for one object reads through `queries.find`, and a list through `queries.get` or `queries.select`. */
function misspellQueries({ queries, reader }: Cluster, selects: Selector): void {
  const spell = (kind: string, name: string): string => (selects(`${kind} ${name}`, kind) ? `${name}x` : name)
  const spellNamespace = (options: unknown): unknown => {
    const { namespace }: ListOptions = Object(options)
    return namespace === undefined ? options : { ...Object(options), namespace: spell('namespace', namespace) }
  }
  const find = queries.find.bind(queries)
  const get = queries.get.bind(queries)
  const select = queries.select.bind(queries)
  queries.find = (resource, name, namespace) => find(resource, spell(reader.resolve(resource).name, name), namespace)
  queries.get = (args) => get(args.map((argument, index) => (index === 1 ? spellNamespace(argument) : argument)))
  queries.select = (call, resource, options) => select(call, resource, spellNamespace(options))
}

test('the scenarios of the starter project are found', () => expect(starterScenarios).toHaveLength(2))

describe.each(sampleRows(SCENARIOS, 1))('$name', (scenario) => {
  test('passes, but not with a negated condition or a misspelled name', () => {
    const booted = createCluster(scenario.options)
    const getStatus = (selects: Selector) =>
      executeScenario(mutate(scenario, selects), { cluster: booted.fork(), invariants: false }).status
    const placesByKind = new Map<string, Set<string>>()
    const collect: Selector = (place, kind) => {
      placesByKind.set(kind, (placesByKind.get(kind) ?? new Set<string>()).add(place))
      return false
    }
    expect(getStatus(collect)).toBe('passed')
    const places = [...placesByKind.values()].flatMap((each) => [...each].slice(0, NAMES_PER_KIND))
    expect(places.length).toBeGreaterThan(2)
    expect(places.filter((place) => getStatus((other) => other === place) === 'passed')).toEqual([])
  })
})
