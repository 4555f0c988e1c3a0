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
const DNS_EXPLANATION =
  'admitted a DNS query only because the simulator guesses that this rule, which has no ports, covers your DNS server. ' +
  'If it does not, no name resolves. Add a rule for port 53, over UDP and TCP.'
const POD_EXPLANATION =
  "admitted a connection only because the simulator guesses that its ipBlock contains your pods' addresses. " +
  'If it does not, the connection is denied. Select the pods with a podSelector or a namespaceSelector.'

export function monitorGuessedPeers({ names, diagnostics }: RunContext): Monitor {
  return {
    finish() {
      const guesses = names.clusters.flatMap(({ system }) => system.notes.get(DOUBTFUL_GUESS_TOPIC)?.values() ?? [])
      for (const guess of guesses as SimulationGapOccurrence[]) diagnostics.warn(createWarning(guess))
    },
  }
}

const createWarning = ({ object, field, detail }: SimulationGapOccurrence): WarningInput => ({
  id: `guessed-peer:${object}`,
  property: `${field} admits the ${detail}`,
  object,
  message: `${object} ${field} ${detail === DNS ? DNS_EXPLANATION : POD_EXPLANATION}`,
})
