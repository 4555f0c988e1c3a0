/**
 * The advice for a test that uses a member which `Cluster` does not have, but that a user may guess.
 * For example, `cluster.sleep` is answered with "To let time pass, write cluster.run('30s')". Such a piece of advice is
 * called a cure.
 */

import type { MemberCures } from '#actor-model/options/members'

const PLURAL_KINDS = [
  'deployments',
  'statefulSets',
  'daemonSets',
  'jobs',
  'cronJobs',
  'services',
  'namespaces',
  'configMaps',
  'secrets',
]
const SINGULAR_KINDS = ['replicaSet', 'configMap', 'secret', 'ingress', 'pvc', 'hpa', 'pdb']
const KUBECTL_VERBS = ['delete', 'scale', 'patch', 'drain', 'cordon', 'label']
const CONDITIONS = ['always', 'eventually', 'sometimes']

const toCures = (names: readonly string[], describe: (name: string) => string): MemberCures =>
  Object.fromEntries(names.map((name) => [name, describe(name)]))

export const CLUSTER_CURES: MemberCures = {
  ...toCures(PLURAL_KINDS, (name) => `For a list, write cluster.get('${name.toLowerCase()}').`),
  ...toCures(SINGULAR_KINDS, (name) => `Write cluster.get('${name.toLowerCase()}', name).`),
  ...toCures(KUBECTL_VERBS, (verb) => `Write cluster.kubectl('${verb} …').`),
  ...toCures(CONDITIONS, (name) => `Take it from the argument of a scenario: ({ ${name} }) => …`),
  ...toCures(['advance', 'sleep', 'tick', 'wait'], () => "To let time pass, write cluster.run('30s')."),
  ...toCures(['waitFor', 'waitUntil'], () => 'Write cluster.runUntil((c) => …).'),
  ...toCures(['close', 'destroy', 'dispose', 'stop'], () => 'A simulated cluster needs no cleanup. Remove the call.'),
  list: 'Write cluster.get(kind).',
  time: 'Write cluster.now, which is in milliseconds.',
}

/** The members of `Cluster` that are not part of the public API. */
export const INTERNAL_CLUSTER_MEMBERS = [
  'actorSystem',
  'assumedWrites',
  'clock',
  'forkUnfrozen',
  'history',
  'queries',
  'read',
  'reader',
  'real',
  'recording',
  'transports',
  'waitDefaults',
]
