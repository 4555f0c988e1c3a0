/** A pod's hostname, `/etc/hosts` and `/etc/resolv.conf` (kubelet_pods.go). */
import { CLUSTER_DOMAIN, getPodDnsConfig } from '#api/meta/pod-dns'
import type { Pod } from '#protocol/objects'

const MAX_HOSTNAME_LENGTH = 63
const MAX_KERNEL_HOSTNAME_LENGTH = 64

const truncateHostname = (name: string): string => name.slice(0, MAX_HOSTNAME_LENGTH).replace(/[-.]+$/, '')

function generatePodHostNames({ metadata, spec }: Pod): { readonly short: string; readonly fqdn: string | undefined } {
  if (spec.hostnameOverride) return { short: truncateHostname(spec.hostnameOverride), fqdn: undefined }
  const short = truncateHostname(spec.hostname || metadata.name)
  return {
    short,
    fqdn: spec.subdomain ? `${short}.${spec.subdomain}.${metadata.namespace}.svc.${CLUSTER_DOMAIN}` : undefined,
  }
}

/** Returns what `hostname` prints in the pod. A `hostNetwork` pod shares the UTS namespace of its node. */
export function getPodKernelHostname(pod: Pod): string {
  const { hostNetwork, nodeName, setHostnameAsFQDN } = pod.spec
  if (hostNetwork === true && nodeName !== undefined) return nodeName
  const { short, fqdn = short } = generatePodHostNames(pod)
  return setHostnameAsFQDN === true ? fqdn : short
}

/** An FQDN is not truncated, so the sandbox fails if it does not fit into the kernel's field (`GetNodenameForKernel`). */
export function validateKernelHostname(pod: Pod): string | undefined {
  if (pod.spec.setHostnameAsFQDN !== true || pod.spec.hostNetwork === true) return undefined
  const fqdn = getPodKernelHostname(pod)
  if (fqdn.length <= MAX_KERNEL_HOSTNAME_LENGTH) return undefined
  const lengths = `${MAX_KERNEL_HOSTNAME_LENGTH} characters is the max, ${fqdn.length} characters requested`
  return `failed to construct FQDN from pod hostname and cluster domain, FQDN ${fqdn} is too long (${lengths})`
}

const LOOPBACK_HOSTS = '127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n'
const MULTICAST_HOSTS =
  'fe00::0\tip6-localnet\nfe00::0\tip6-mcastprefix\nfe00::1\tip6-allnodes\nfe00::2\tip6-allrouters\n'

export function formatHostsFile(pod: Pod, podIPs: readonly string[]): string {
  const { hostNetwork, nodeName, hostAliases = [] } = pod.spec
  const aliasLines = hostAliases.map(({ ip, hostnames = [] }) => `${ip}\t${hostnames.join('\t')}\n`).join('')
  const aliases = aliasLines === '' ? '' : `\n# Entries added by HostAliases.\n${aliasLines}`
  if (hostNetwork === true)
    return `# Kubernetes-managed hosts file (host network).\n${LOOPBACK_HOSTS}${podIPs[0]}\t${nodeName}\n${aliases}`
  const { short, fqdn } = generatePodHostNames(pod)
  const own = podIPs.map((ip) => `${ip}\t${fqdn === undefined ? '' : `${fqdn}\t`}${short}\n`).join('')
  return `# Kubernetes-managed hosts file.\n${LOOPBACK_HOSTS}${MULTICAST_HOSTS}${own}${aliases}`
}

export function formatResolvConf(pod: Pod): string {
  const { servers, searches, options } = getPodDnsConfig(pod)
  return [
    searches.length === 0 ? '' : `search ${searches.join(' ')}\n`,
    ...servers.map((server) => `nameserver ${server}\n`),
    options.length === 0 ? '' : `options ${options.join(' ')}\n`,
  ].join('')
}
