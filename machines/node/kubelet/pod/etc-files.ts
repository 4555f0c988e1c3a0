/** A pod's hostname, `/etc/hosts` and `/etc/resolv.conf` (kubelet_pods.go). */
import { CLUSTER_DOMAIN, getPodDnsConfig } from '#api/meta/pod-dns'
import type { Pod } from '#protocol/objects'

const MAX_HOSTNAME_LENGTH = 63

function generatePodHostNames({ metadata, spec }: Pod): { readonly short: string; readonly fqdn: string | undefined } {
  if (spec.hostnameOverride) return { short: spec.hostnameOverride, fqdn: undefined }
  const short = (spec.hostname || metadata.name).slice(0, MAX_HOSTNAME_LENGTH).replace(/[-.]+$/, '')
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
