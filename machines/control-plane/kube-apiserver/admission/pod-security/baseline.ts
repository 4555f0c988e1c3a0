/** The checks of the baseline Pod Security Standard, which prevents known privilege escalations (policy/check_*.go). */

import { listAllContainers } from '#client/controller/pod-utils'
import type { core } from '#protocol/objects'
import { appArmorProfileCheck, baselineSeccompCheck } from './apparmor-seccomp.ts'
import {
  formatPodAndContainers,
  joinQuoted,
  listPodAndContainers,
  type PodSecurityCheck,
  pluralize,
  sortUnique,
  withUserNamespaceExemption,
} from './check.ts'
import { safeSysctlsCheck } from './sysctls.ts'

const DEFAULT_CAPABILITIES =
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  )

export const baselineCapabilitiesCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const filterNonDefault = (added: readonly string[] = []) =>
      added.filter((capability) => !DEFAULT_CAPABILITIES.includes(capability))
    const offenders = listAllContainers(spec).filter(
      (container) => filterNonDefault(container.securityContext?.capabilities?.add).length > 0,
    )
    if (offenders.length === 0) return undefined
    const added = sortUnique(
      offenders.flatMap(({ securityContext }) => filterNonDefault(securityContext?.capabilities?.add)),
    )
    const detail = `${formatPodAndContainers(offenders)} must not include ${joinQuoted(added)} in securityContext.capabilities.add`
    return { reason: 'non-default capabilities', detail }
  },
}

const hostNamespacesCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((name) => spec[name] === true)
    if (shared.length === 0) return undefined
    return { reason: 'host namespaces', detail: shared.map((name) => `${name}=true`).join(', ') }
  },
}

export const hostPathVolumesCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const names = (spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name)
    if (names.length === 0) return undefined
    return { reason: 'hostPath volumes', detail: `${pluralize('volume', names)} ${joinQuoted(names)}` }
  },
}

const hostPortsCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const offenders = listAllContainers(spec).filter(({ ports }) => ports?.some(({ hostPort = 0 }) => hostPort !== 0))
    if (offenders.length === 0) return undefined
    const ports = offenders.flatMap((container) =>
      (container.ports ?? []).flatMap(({ hostPort }) => (hostPort ? String(hostPort) : [])),
    )
    const used = sortUnique(ports)
    const use = offenders.length === 1 ? 'uses' : 'use'
    return {
      reason: 'hostPort',
      detail: `${formatPodAndContainers(offenders)} ${use} ${pluralize('hostPort', used)} ${used.join(', ')}`,
    }
  },
}

const listProbeHosts = ({
  livenessProbe,
  readinessProbe,
  startupProbe,
  lifecycle,
}: core.Container): readonly string[] =>
  [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
    .flatMap((handler) => [handler?.httpGet?.host, handler?.tcpSocket?.host])
    .flatMap((host) => host || [])

const probeHostsCheck: PodSecurityCheck = {
  sinceMinorVersion: 34,
  findViolation({ spec }) {
    const offenders = listAllContainers(spec).filter((container) => listProbeHosts(container).length > 0)
    if (offenders.length === 0) return undefined
    const reason = 'probe or lifecycle host'
    const names = sortUnique(offenders.map(({ name }) => name))
    const hosts = sortUnique(offenders.flatMap(listProbeHosts))
    const subject = `${pluralize('container', names)} ${joinQuoted(names)} ${names.length === 1 ? 'uses' : 'use'}`
    return { reason, detail: `${subject} ${pluralize(reason, hosts)} ${joinQuoted(hosts)}` }
  },
}

const privilegedCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const offenders = listAllContainers(spec).filter(({ securityContext }) => securityContext?.privileged === true)
    if (offenders.length === 0) return undefined
    return {
      reason: 'privileged',
      detail: `${formatPodAndContainers(offenders)} must not set securityContext.privileged=true`,
    }
  },
}

export const procMountCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const getProcMount = ({ securityContext }: (typeof spec.containers)[number]) =>
      securityContext?.procMount ?? 'Default'
    const offenders = listAllContainers(spec).filter((container) => getProcMount(container) !== 'Default')
    if (offenders.length === 0) return undefined
    const types = joinQuoted(sortUnique(offenders.map(getProcMount)))
    return {
      reason: 'procMount',
      detail: `${formatPodAndContainers(offenders)} must not set securityContext.procMount to ${types}`,
    }
  },
}

export const baselineProcMountCheck = withUserNamespaceExemption(procMountCheck)

const seLinuxOptionsCheck: PodSecurityCheck = {
  findViolation({ spec }, minor) {
    const isForbiddenType = (type = ''): boolean =>
      !['', 'container_t', 'container_init_t', 'container_kvm_t'].includes(type) &&
      !(minor >= 31 && type === 'container_engine_t')
    const offenders = listPodAndContainers(spec).filter(({ securityContext }) => {
      const { type, user, role } = securityContext?.seLinuxOptions ?? {}
      return isForbiddenType(type) || (user ?? '') !== '' || (role ?? '') !== ''
    })
    if (offenders.length === 0) return undefined
    const options = offenders.map(({ securityContext }) => securityContext?.seLinuxOptions ?? {})
    const types = sortUnique(options.flatMap(({ type = '' }) => (isForbiddenType(type) ? type : [])))
    const details = [
      ...(types.length === 0 ? [] : [`${pluralize('type', types)} ${joinQuoted(types)}`]),
      ...(options.some(({ user = '' }) => user !== '') ? ['user may not be set'] : []),
      ...(options.some(({ role = '' }) => role !== '') ? ['role may not be set'] : []),
    ]
    const detail = `${formatPodAndContainers(offenders)} set forbidden securityContext.seLinuxOptions: ${details.join('; ')}`
    return { reason: 'seLinuxOptions', detail }
  },
}

const windowsHostProcessCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const offenders = listPodAndContainers(spec).filter(
      (holder) => holder.securityContext?.windowsOptions?.hostProcess === true,
    )
    if (offenders.length === 0) return undefined
    const detail = `${formatPodAndContainers(offenders)} must not set securityContext.windowsOptions.hostProcess=true`
    return { reason: 'hostProcess', detail }
  },
}

/** The baseline checks, in the order in which their violations are reported. */
export const POD_SECURITY_BASELINE_CHECKS: readonly PodSecurityCheck[] = [
  appArmorProfileCheck,
  baselineCapabilitiesCheck,
  hostNamespacesCheck,
  hostPathVolumesCheck,
  hostPortsCheck,
  probeHostsCheck,
  privilegedCheck,
  baselineProcMountCheck,
  seLinuxOptionsCheck,
  baselineSeccompCheck,
  safeSysctlsCheck,
  windowsHostProcessCheck,
]
