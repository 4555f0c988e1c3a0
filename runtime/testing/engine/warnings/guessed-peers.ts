/**
 * Warns of a NetworkPolicy that has admitted a connection only by a guess that often hides a mistake. The simulator
 * does not know the real addresses of your pods and DNS server, and leaves a note whenever a rule depends on them.
 */
import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import { DOUBTFUL_GUESS_TOPIC } from '#api/selectors/network-policy'
import type { PlatformPeer } from '#api/selectors/network-policy-assumptions'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'

const DNS: PlatformPeer = 'cluster DNS'
const DNS_GUESS = {
  finding:
    'admitted a DNS query only because the simulator assumed that this rule, which has no ports, covers your DNS server.',
  why: 'If the rule does not cover the DNS server of your real cluster, the pods cannot resolve any name.',
  fix: 'add an egress rule for port 53, over UDP and TCP.',
}
const POD_GUESS = {
  finding: "admitted a connection only because the simulator assumed that its ipBlock contains your pods' addresses.",
  why: 'If the pods of your real cluster have other addresses, the connection is denied there.',
  fix: 'select the pods with a podSelector or a namespaceSelector.',
}

export function monitorGuessedPeers({ names, diagnostics }: RunContext): Monitor {
  return {
    finish() {
      const guesses = names.clusters.flatMap(({ system }) => system.notes.get(DOUBTFUL_GUESS_TOPIC)?.values() ?? [])
      for (const guess of guesses as SimulationGapOccurrence[]) diagnostics.warn(createWarning(guess))
    },
  }
}

function createWarning({ object, field, detail }: SimulationGapOccurrence): WarningInput {
  const { finding, why, fix } = detail === DNS ? DNS_GUESS : POD_GUESS
  return {
    id: `guessed-peer:${object}`,
    property: `${field} admits the ${detail}`,
    object,
    message: `${object} ${field} ${finding}`,
    why,
    fix,
  }
}
