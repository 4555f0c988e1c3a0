/**
 * The fields of the Gateway API 1.4 that are simulated, or that cannot change a verdict. All others are reported. The
 * defaults that the real CRDs fill in are among the accepted values.
 */
import { GATEWAY_CLASSES, GATEWAYS, HTTP_ROUTES, type HttpRouteFilter, type HttpRouteMatch } from '../gateway-api.ts'
import { isSupportedMatch } from '../http-matches.ts'
import { parseTimeout } from '../timeouts.ts'
import { accept, acceptValues, type FieldRule, type FieldRules } from './field-rules.ts'

const VALUE_MATCH = accept('type name value')
const MATCH = { path: accept('type value'), method: true, headers: VALUE_MATCH, queryParams: VALUE_MATCH }
const PATH_MODIFIER = accept('type replaceFullPath replacePrefixMatch')

function selectFilterRule({ type, extensionRef }: HttpRouteFilter): FieldRule {
  // `references.ts` follows the filter to the Middleware.
  if (extensionRef?.kind === 'Middleware') return true
  if (type === 'URLRewrite') return { type: true, urlRewrite: { path: PATH_MODIFIER } }
  if (type !== 'RequestRedirect') return false
  return { type: true, requestRedirect: { ...accept('scheme hostname port statusCode'), path: PATH_MODIFIER } }
}

const isTimeout = (value: unknown): boolean => parseTimeout(value) !== undefined
const isNone = acceptValues(/^None$/)

const HTTP_ROUTE: FieldRules = {
  parentRefs: {
    ...accept('namespace name sectionName port'),
    group: acceptValues(/^gateway\.networking\.(x-)?k8s\.io$/),
    // A Service as the parent configures a mesh.
    kind: acceptValues(/^(Gateway|X?ListenerSet)$/),
  },
  useDefaultGateways: isNone,
  hostnames: true,
  rules: {
    name: true,
    matches: (match: HttpRouteMatch) => isSupportedMatch(match) && MATCH,
    filters: selectFilterRule,
    backendRefs: {
      ...accept('namespace name port weight'),
      group: acceptValues(/^$/),
      kind: acceptValues(/^Service$/),
    },
    timeouts: { request: isTimeout, backendRequest: isTimeout },
    retry: { attempts: true },
  },
}

const GATEWAY: FieldRules = {
  gatewayClassName: true,
  listeners: {
    ...accept('name hostname port protocol'),
    tls: { mode: true, certificateRefs: true, options: 'tls' },
    allowedRoutes: { namespaces: accept('from selector'), kinds: accept('group kind') },
  },
  // No request can use the name of a reserved address, whereas it could use an IP address or a host name.
  addresses: ({ type }: { readonly type?: string }) => type === 'NamedAddress',
  infrastructure: {},
  allowedListeners: { namespaces: { from: isNone } },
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
}
