/**
 * Makes a test inconclusive if a call has reached a container that had to ignore its `requestTime` or `cpuPerRequest`.
 * Containers record such calls in notes, which are collected here from the cluster and its forks.
 */

import { IGNORED_COST_TOPIC, type IgnoredCost } from '#protocol/request-costs'
import type { Monitor, RunContext } from '../run-context.ts'

const CONSEQUENCE = 'The test would pass however slow or overloaded this container is.'

function explainIgnoredCost({ key, cause }: IgnoredCost): { readonly reason: string; readonly fix: string } {
  if (cause === 'DNS lookup')
    return {
      reason: 'the simulator answers a DNS lookup at once',
      fix: `remove \`${key}\`. To disturb lookups, inject the fault \`fail-dns\`, or \`pause\` the DNS pods.`,
    }
  if (cause === 'component call')
    return {
      reason: "the simulator's own component answers its calls",
      fix: `set \`${key}\` for the containers of your application instead, or inject the fault \`pause\`.`,
    }
  if (key === 'requestTime')
    return {
      reason: 'its Node.js program decides how long a call takes',
      fix: 'set `requestTime: 0` for this container. To slow the program down, inject the fault `slow-http`, which delays its answers in every protocol.',
    }
  return {
    reason: 'its Node.js program got a call in a protocol other than HTTP/1',
    fix: 'set `cpuPerRequest: 0` for this container, or send the load as HTTP/1 requests.',
  }
}

export function monitorIgnoredCosts({ names, diagnostics }: RunContext): Monitor {
  const warn = (ignored: IgnoredCost): void => {
    const { object, container, image, key } = ignored
    const { reason, fix } = explainIgnoredCost(ignored)
    const property = `${key} of ${object} ${container}`
    // Runs in which no call reaches the container must not outweigh this one.
    diagnostics.noteCheck(property)
    diagnostics.warn({
      id: `unused-profile:${image}`,
      property,
      object,
      message: `\`${key}\` had no effect on the container ${container} of ${object}, because ${reason}.`,
      why: CONSEQUENCE,
      fix,
      isVoid: true,
    })
  }
  return {
    finish() {
      for (const { system } of names.clusters)
        for (const ignored of system.notes.get(IGNORED_COST_TOPIC)?.values() ?? []) warn(ignored as IgnoredCost)
    },
  }
}
