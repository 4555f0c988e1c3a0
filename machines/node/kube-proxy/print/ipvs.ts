/** Prints the virtual servers as `ipvsadm -Ln` does. Modelled on pkg/proxy/ipvs/proxier.go of v1.32. */

import { formatEndpoint } from '#protocol/proxy-endpoints'
import { countConnections } from '../conntrack.ts'
import { getNodePortIps } from '../node-ports.ts'
import { listIpvsRealServers, type ProxyTables } from '../route.ts'
import { type ServiceFrontend, toServiceFrontendKey } from '../rules.ts'

export function formatIpvsRules(tables: ProxyTables): string {
  const frontends = tables.rules.byFrontend.values().flatMap(([first]) => first ?? [])
  return [
    'IP Virtual Server version 1.2.1 (size=4096)',
    'Prot LocalAddress:Port Scheduler Flags',
    '  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn',
    ...frontends
      .flatMap((frontend) =>
        frontend.kind === 'node port' ? getNodePortIps(tables).map((ip) => ({ ...frontend, ip })) : frontend,
      )
      .flatMap((frontend) => formatVirtualServer(tables, frontend)),
    '',
  ].join('\n')
}

function formatVirtualServer(
  { conntrack, ipvsScheduler = 'rr' }: ProxyTables,
  frontend: ServiceFrontend,
): readonly string[] {
  const { ip, port, service } = frontend
  const counts = countConnections(conntrack, toServiceFrontendKey(ip, port, service.protocol))
  const servers = listIpvsRealServers(frontend).map(formatEndpoint)
  const flags = service.affinitySeconds === undefined ? '' : ` persistent ${service.affinitySeconds}`
  return [
    `${service.protocol.padEnd(4)} ${ip}:${port} ${ipvsScheduler}${flags}`,
    // A removed endpoint stays with weight 0 until its connections close.
    ...[...new Set([...servers, ...counts.keys()])].map((server) => {
      const [weight, active] = [Number(servers.includes(server)), String(counts.get(server) ?? 0)]
      return `  -> ${server.padEnd(28)} Masq    ${weight}      ${active.padEnd(10)} 0`
    }),
  ]
}
