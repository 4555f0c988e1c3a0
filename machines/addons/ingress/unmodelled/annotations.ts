/**
 * What to report of the annotations of each controller. An annotation under a controller's prefix is unmodelled, unless
 * this table says that it is simulated or cannot change a verdict. Annotations with other prefixes are not reported.
 */
import type { ApiObject } from '#protocol/objects'
import { isSupportedRewriteTarget } from '../proxy/rewrites.ts'
import { acceptValues, type FieldGap, type FieldRule, isLongDrain, listFieldGaps } from './field-rules.ts'

/** A regular expression for the whole name after the prefix, and the rule for the annotation's value. */
type NameRule = readonly [name: string, rule: FieldRule]

const isOff = acceptValues(/^false$/i)
/** TLS is not simulated, so a backend that speaks HTTPS gets the same requests. Other protocols are unmodelled. */
const selectProtocolRule = (protocol: string): FieldRule => /^https?$/i.test(protocol) && 'tls'

/** Accepts a list such as `a=1,b=2` if `isHarmless` accepts each of its attributes. */
const acceptAttributes = (isHarmless: (key: string, value: string) => boolean) => (list: string) =>
  list
    .split(',')
    .filter((attribute) => attribute.trim() !== '')
    .every((attribute) => {
      const [key = '', value = ''] = attribute.split('=')
      return isHarmless(key.trim(), value.trim())
    })

/** The table of controllers has the same idle timeout for an ALB. */
export const isHarmlessAlbAttribute = (key: string, value: string): boolean =>
  /^(\w+_logs\.s3\.\w+|deletion_protection\.enabled|routing\.http2\.enabled)$/.test(key) ||
  `${key}=${value}` === 'idle_timeout.timeout_seconds=60'

const isHarmlessTargetGroupAttribute = (key: string, value: string): boolean =>
  key === 'deregistration_delay.timeout_seconds'
    ? isLongDrain(value)
    : ['stickiness.enabled=false', 'load_balancing.algorithm.type=round_robin'].includes(`${key}=${value}`)

/** The proxy could serve no other ports than 80 and 443. `closed-listeners.ts` deals with a list that lacks one. */
const hasOnlyUsualPorts = (listeners: string): boolean =>
  !/\w/.test(listeners.replace(/"HTTP"\s*:\s*80\b|"HTTPS"\s*:\s*443\b/g, ''))

/** Traefik's chart exposes `web` and `websecure`. Another entry point usually has a private address, or another port. */
function selectEntryPointRule(list: string): FieldRule {
  const names = list.split(',').map((name) => name.trim())
  if (names.includes('web')) return true
  return names.includes('websecure') && 'tls'
}

/** These names mean the same under every prefix. */
const COMMON_RULES: readonly NameRule[] = [
  ['(force-)?ssl-redirect|ssl-ciphers|ssl-prefer-server-ciphers|proxy-ssl-.*|hsts.*', 'tls'],
  ['(proxy|client)-.*(size|buffers-number)', 'ingress-size'],
  ['backend-protocol', selectProtocolRule],
]

/** By a regular expression for the whole prefix. The first name that matches decides. */
const CONTROLLER_RULES: Readonly<Record<string, readonly NameRule[]>> = {
  'nginx\\.ingress\\..*': [
    ['use-regex', true],
    ['rewrite-target', isSupportedRewriteTarget],
    ['enable-(access-log|rewrite-log|opentelemetry|opentracing)|open(telemetry|tracing)-.*', true],
  ],
  'traefik\\.ingress\\.kubernetes\\.io': [
    // `references.ts` follows the annotation to the Middlewares.
    ['router\\.(middlewares|observability\\..*)', true],
    ['router\\.entrypoints', selectEntryPointRule],
    ['router\\.tls(\\.(certresolver|domains\\..*))?', 'tls'],
    ['service\\.serversscheme', selectProtocolRule],
    ['service\\.passhostheader', acceptValues(/^true$/)],
    ['service\\.(nativelb|nodeportlb|sticky\\.cookie)', isOff],
  ],
  '(haproxy\\.)?router?\\.openshift\\.io': [
    ['termination', (type: string) => type !== 'passthrough' && 'tls'],
    ['destination-ca-certificate-secret|hsts_header', 'tls'],
    ['balance', acceptValues(/^(roundrobin|random)$/)],
    ['disable_cookies|cookie_name|cookie-same-site', true],
  ],
  '(networking|gateway)\\.istio\\.io': [
    ['service-type', acceptValues(/^LoadBalancer$/)],
    ['controller-version|name-override|service-account', true],
  ],
  'projectcontour\\.io': [
    ['ingress\\.class|num-retries|retry-on', true],
    ['tls-.*|upstream-protocol\\.tls', 'tls'],
  ],
  'ingress\\.cilium\\.io': [
    ['loadbalancer-mode', true],
    ['force-https', 'tls'],
    ['service-type', acceptValues(/^LoadBalancer$/)],
  ],
  'alb\\.ingress\\.kubernetes\\.io': [
    ['target-type|tags|load-balancer-name|group\\.(name|order)|certificate-arn|ssl-policy|subnets', true],
    ['scheme', acceptValues(/^internet-facing$/)],
    ['inbound-cidrs', acceptValues(/(^|,)\s*0\.0\.0\.0\/0\s*(,|$)/)],
    ['ip-address-type', acceptValues(/^(ipv4|dualstack)$/)],
    // `health-checks/` reports the values that it does not implement.
    ['healthcheck-protocol', (protocol: string) => protocol !== 'HTTPS' || 'tls'],
    ['healthcheck-(path|port|(interval|timeout)-seconds)|success-codes|(un)?healthy-threshold-count', true],
    ['listen-ports', hasOnlyUsualPorts],
    ['backend-protocol-version', acceptValues(/^HTTP1$/)],
    ['load-balancer-attributes', acceptAttributes(isHarmlessAlbAttribute)],
    ['target-group-attributes', acceptAttributes(isHarmlessTargetGroupAttribute)],
  ],
  'networking\\.gke\\.io': [
    ['managed-certificates|certmap|v1beta1\\.FrontendConfig|suppress-firewall-xpn-error', true],
    // The controller writes these on a Gateway, so an exported Gateway has them.
    ['addresses|backend-services|firewalls|forwarding-rules|health-checks|last-reconcile-time', true],
    ['ssl-certificates|target-https?-proxies|url-maps', true],
  ],
  'appgw\\.ingress\\.kubernetes\\.io': [
    ['appgw-(ssl-certificate|trusted-root-certificate)', true],
    ['health-probe-(hostname|port|path|status-codes|interval|timeout|unhealthy-threshold)', true],
    ['connection-draining', acceptValues(/^true$/i)],
    ['connection-draining-timeout', isLongDrain],
    ['use-private-ip|cookie-based-affinity', isOff],
  ],
  // Several controllers read this prefix. GKE's writes the names of what it has created under it.
  'ingress\\.kubernetes\\.io': [
    ['backends|(https-)?(forwarding-rule|target-proxy)|(redirect-)?url-map|ssl-cert|static-ip', true],
  ],
  // These controllers have no row of their own in the table of controllers.
  'konghq\\.com|nginx\\.(org|com)|haproxy\\.(org|com)|haproxy-ingress\\.github\\.io|gateway\\.envoyproxy\\.io': [
    ['tags', true],
  ],
}

const matchWhole = (source: string): RegExp => new RegExp(`^(?:${source})$`)

const KEY_RULES: readonly (readonly [key: RegExp, rule: FieldRule])[] = [
  ...Object.entries(CONTROLLER_RULES).flatMap(([prefix, rules]) =>
    [...rules, ...COMMON_RULES, ['.*', false] as const].map(
      ([name, rule]) => [matchWhole(`(?:${prefix})/(?:${name})`), rule] as const,
    ),
  ),
  // These share their prefixes with annotations that have nothing to do with routes.
  [/^kubernetes\.io\/ingress\.allow-http$/, (isAllowed: string) => isAllowed !== 'false' || 'tls'],
  [/^cloud\.google\.com\/app-protocols$/, (protocols: string) => !protocols.includes('HTTP2') && 'tls'],
  // Istio copies the annotations of a Gateway to its Service.
  [/^service\.beta\.kubernetes\.io\/.*-load-balancer-/, false],
]

/** Lists what to report of the annotations of a route, a Gateway, a class or the Service of a backend. */
export const listAnnotationGaps = ({ metadata }: ApiObject): FieldGap[] =>
  Object.entries(metadata.annotations ?? {}).flatMap(([key, value]) => {
    const [, rule = true] = KEY_RULES.find(([pattern]) => pattern.test(key)) ?? []
    return listFieldGaps(rule, value, `metadata.annotations[${key}]`)
  })
