/** The options that select kube-proxy's mode and the CNI plugin. */
import { parseCidr } from '#base/net/ipv4'
import {
  IPVS_SCHEDULERS,
  type IpvsScheduler,
  KUBE_PROXY_MODES,
  type KubeProxyMode,
  type KubeProxySettings,
} from '#node/kube-proxy/config'
import { InvalidOptionsError } from './invalid-options-error.ts'

const CNI_PLUGINS = ['flannel', 'calico'] as const

export interface NetworkOptions {
  /** The pod network. Only Calico enforces NetworkPolicies. Default `'flannel'`. */
  readonly cni: (typeof CNI_PLUGINS)[number]
  /** How kube-proxy implements Services. Default `'iptables'`. */
  readonly proxyMode: KubeProxyMode
  /** With `proxyMode: 'ipvs'`: round robin (`'rr'`, the default), least connection (`'lc'`) or source hashing (`'sh'`). */
  readonly ipvsScheduler: IpvsScheduler
  /** Further fields of the KubeProxyConfiguration. Default: none. */
  readonly proxySettings: Omit<KubeProxySettings, 'bridgeInterface'>
}
export const DEFAULT_NETWORK_OPTIONS: NetworkOptions = {
  cni: 'flannel',
  proxyMode: 'iptables',
  ipvsScheduler: 'rr',
  proxySettings: {},
}

type SettingRule = readonly [expected: string, isValid: (value: unknown) => boolean]
const BOOLEAN: SettingRule = ['true or false', (value) => typeof value === 'boolean']
const SETTING_RULES: Readonly<Record<string, SettingRule>> = {
  masqueradeAll: BOOLEAN,
  masqueradeBit: ['a whole number from 0 to 31', (value) => typeof value === 'number' && value === (value & 31)],
  localhostNodePorts: BOOLEAN,
  nodePortAddresses: [
    'a list of IPv4 CIDRs',
    (value) => Array.isArray(value) && value.every((cidr) => typeof cidr === 'string' && parseCidr(cidr)),
  ],
}

/** @throws {InvalidOptionsError} When a value is invalid. */
export function validateNetworkOptions({ cni, proxyMode, ipvsScheduler, proxySettings }: NetworkOptions): void {
  validateChoice('cni', cni, CNI_PLUGINS)
  validateChoice('proxyMode', proxyMode, KUBE_PROXY_MODES)
  validateChoice('ipvsScheduler', ipvsScheduler, IPVS_SCHEDULERS)
  if (ipvsScheduler !== 'rr' && proxyMode !== 'ipvs')
    throw new InvalidOptionsError(`ipvsScheduler: has no effect in ${proxyMode} mode; set proxyMode to "ipvs"`)
  if (typeof proxySettings !== 'object' || proxySettings === null)
    throw new InvalidOptionsError('proxySettings: expected an object, for example { masqueradeAll: true }')
  for (const [name, value] of Object.entries(proxySettings)) {
    validateChoice('proxySettings', name, Object.keys(SETTING_RULES))
    const [expected, isValid] = SETTING_RULES[name] as SettingRule
    if (!isValid(value))
      throw new InvalidOptionsError(`proxySettings.${name}: ${JSON.stringify(value)} is not valid; use ${expected}`)
  }
}

function validateChoice(option: string, value: string, choices: readonly string[]): void {
  if (!choices.includes(value))
    throw new InvalidOptionsError(`${option}: unknown value "${value}"; choose from ${choices.join(', ')}`)
}
