/** The Pod Security check that allows only sysctls that are isolated from other Pods (policy/check_sysctls.go). */

import { getOwnProperty } from '#base/collections/own-property'
import type { PodSecurityCheck } from './check.ts'

/** Maps each safe sysctl to the first minor version that allows it. */
const SAFE_SYSCTLS: Readonly<Record<string, number>> = {
  'kernel.shm_rmid_forced': 0,
  'net.ipv4.ip_local_port_range': 0,
  'net.ipv4.tcp_syncookies': 0,
  'net.ipv4.ping_group_range': 0,
  'net.ipv4.ip_unprivileged_port_start': 0,
  'net.ipv4.ip_local_reserved_ports': 27,
  'net.ipv4.tcp_keepalive_time': 29,
  'net.ipv4.tcp_fin_timeout': 29,
  'net.ipv4.tcp_keepalive_intvl': 29,
  'net.ipv4.tcp_keepalive_probes': 29,
  'net.ipv4.tcp_rmem': 32,
  'net.ipv4.tcp_wmem': 32,
  'net.ipv4.tcp_slow_start_after_idle': 37,
  'net.ipv4.tcp_notsent_lowat': 37,
}

export const safeSysctlsCheck: PodSecurityCheck = {
  findViolation({ spec }, minor) {
    const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => name)
    const forbidden = names.filter((name) => (getOwnProperty(SAFE_SYSCTLS, name) ?? Number.POSITIVE_INFINITY) > minor)
    return forbidden.length === 0 ? undefined : { reason: 'forbidden sysctls', detail: forbidden.join(', ') }
  },
}
