/** The NodePorts plugin rejects nodes on which a requested host port is in use. */

import type { HostPort } from '../cache/pod-info.ts'
import { createUnschedulableStatus, type SchedulerPlugin, SKIP_PLUGIN } from '../framework/plugin.ts'

export const createNodePortsPlugin = (countsSidecars: boolean): SchedulerPlugin => ({
  name: 'NodePorts',
  sign: ({ hostPorts }) => [hostPorts],
  preFilter: ({ hostPorts }) => (hostPorts.length === 0 ? SKIP_PLUGIN : { state: undefined }),
  filter({ hostPorts }, { usedPorts }) {
    const isCounted = ({ isSidecar }: HostPort) => countsSidecars || !isSidecar
    let hasConflict = false
    usedPorts.forEach((usedPort) => {
      hasConflict ||= isCounted(usedPort) && hostPorts.some((port) => isCounted(port) && portsConflict(port, usedPort))
    })
    return hasConflict
      ? createUnschedulableStatus("node(s) didn't have free ports for the requested pod ports")
      : undefined
  },
})

/** The address 0.0.0.0 conflicts with every address (`framework.HostPortInfo.CheckConflict`). */
const portsConflict = (a: HostPort, b: HostPort): boolean =>
  a.port === b.port && a.protocol === b.protocol && (a.ip === b.ip || a.ip === WILDCARD_IP || b.ip === WILDCARD_IP)
const WILDCARD_IP = '0.0.0.0'
