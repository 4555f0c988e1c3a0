/**
 * The fields of the Gateway API that are simulated, or that cannot change a verdict. All others are reported. The
 * defaults that the real CRDs fill in are among the accepted values. A placeholder CRD validates nothing, so the values
 * of redirects and timeouts that the real CRDs reject are reported too.
 */
import {
  GATEWAY_CLASSES,
  GATEWAYS,
  HTTP_ROUTES,
  type HttpRouteFilter,
  type HttpRouteMatch,
  type HttpRouteRule,
  LISTENER_SET_RESOURCES,
  listItems,
} from '../gateways/gateway-api.ts'
import { isSupportedMatch } from '../gateways/http-matches.ts'
import { parseTimeout } from '../gateways/timeouts.ts'
import { accept, acceptValues, type FieldRule, type FieldRules } from './field-rules.ts'

const VALUE_MATCH = accept('type name value')
const MATCH = { path: accept('type value'), method: true, headers: VALUE_MATCH, queryParams: VALUE_MATCH }
const PATH_MODIFIER = {
  ...accept('replaceFullPath replacePrefixMatch'),
  type: acceptValues(/^Replace(FullPath|PrefixMatch)$/),
}
const REDIRECT = {
  scheme: acceptValues(/^https?$/),
  hostname: true,
  port: (port: number) => Number.isInteger(port) && port >= 1 && port <= 65_535,
  // Version 1.5 adds the last three.
  statusCode: acceptValues(/^(301|302|303|307|308)$/),
  path: PATH_MODIFIER,
}

function selectFilterRule({ type, extensionRef }: HttpRouteFilter): FieldRule {
  // `references.ts` follows the filter to the Middleware.
  if (extensionRef?.kind === 'Middleware') return true
  if (type === 'URLRewrite') return { type: true, urlRewrite: { path: PATH_MODIFIER } }
  if (type !== 'RequestRedirect') return false
  return { type: true, requestRedirect: REDIRECT }
}

const isTimeout = (value: unknown): boolean => parseTimeout(value) !== undefined
const isNone = acceptValues(/^None$/)

/** One try may not outlast the whole request, unless that has no limit. */
function selectTimeoutRules({ request }: { readonly request?: unknown }): FieldRules {
  const limitMs = parseTimeout(request) || Infinity
  const fitsRequest = (value: unknown) => isTimeout(value) && Number(parseTimeout(value)) <= limitMs
  return { request: isTimeout, backendRequest: fitsRequest }
}

const RULE: FieldRules = {
  name: true,
  matches: (match: HttpRouteMatch) => isSupportedMatch(match) && MATCH,
  filters: selectFilterRule,
  backendRefs: {
    ...accept('namespace name port weight'),
    group: acceptValues(/^$/),
    kind: acceptValues(/^Service$/),
  },
  timeouts: selectTimeoutRules,
  retry: { attempts: true },
}

/** A rule that redirects may have neither backends nor a rewrite. */
function selectRuleFields({ filters }: HttpRouteRule): FieldRules {
  if (!listItems(filters).some(({ type }) => type === 'RequestRedirect')) return RULE
  const selectOtherFilterRule = (filter: HttpRouteFilter) => filter.type !== 'URLRewrite' && selectFilterRule(filter)
  return { ...RULE, backendRefs: false, filters: selectOtherFilterRule }
}

const HTTP_ROUTE: FieldRules = {
  parentRefs: {
    ...accept('namespace name sectionName port'),
    group: acceptValues(/^gateway\.networking\.(x-)?k8s\.io$/),
    // A Service as the parent configures a mesh.
    kind: acceptValues(/^(Gateway|X?ListenerSet)$/),
  },
  useDefaultGateways: isNone,
  hostnames: true,
  rules: selectRuleFields,
}

const LISTENER: FieldRules = {
  ...accept('name hostname port protocol'),
  tls: { mode: true, certificateRefs: true, options: 'tls' },
  allowedRoutes: { namespaces: accept('from selector'), kinds: accept('group kind') },
}

const LISTENER_SET: FieldRules = { parentRef: accept('group kind namespace name'), listeners: LISTENER }

const GATEWAY: FieldRules = {
  gatewayClassName: true,
  listeners: LISTENER,
  // No request can use the name of a reserved address, whereas it could use an IP address or a host name.
  addresses: ({ type }: { readonly type?: string }) => type === 'NamedAddress',
  infrastructure: {},
  allowedListeners: { namespaces: accept('from selector') },
  defaultScope: isNone,
}

const GATEWAY_CLASS: FieldRules = {
  controllerName: (name: string) => name !== 'gateway.k8s.aws/nlb',
  description: true,
}

/** The rules for the `spec`, by resource. */
export const GATEWAY_API_FIELDS: Readonly<Record<string, FieldRules>> = {
  [HTTP_ROUTES]: HTTP_ROUTE,
  [GATEWAYS]: GATEWAY,
  [GATEWAY_CLASSES]: GATEWAY_CLASS,
  ...Object.fromEntries(LISTENER_SET_RESOURCES.map((resource) => [resource, LISTENER_SET])),
}
