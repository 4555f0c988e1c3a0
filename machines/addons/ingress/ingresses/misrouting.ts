/**
 * Says which rule of a controller has kept a request from the backend that its Ingress seems to name. It compares the
 * controller's choice with a plain reading of the Ingresses, in which every pattern works and the longest path wins.
 */

import type { InformerCaches } from '#protocol/cache'
import { objectKey } from '#protocol/objects'
import type { RouteRuleFailure } from '#protocol/packet'
import { getHooks } from '../controllers/index.ts'
import type { PathSyntax, PathType, RuleOrder } from '../controllers/routing-rules.ts'
import { hasPathPrefix } from '../request.ts'
import type { IngressRoute, Refusal } from './ingress-route.ts'
import { ALB_GROUP_ORDER, sortRoutes } from './order.ts'
import { matchesPath, suggestPrefix, toOtherControllerPattern } from './paths.ts'
import { findIngressRoute, listRoutesForHostname, listRoutesOfHost } from './routing.ts'

export interface Misrouting {
  /** The rule that the request was meant for. */
  readonly meant: IngressRoute
  readonly routeRule: RouteRuleFailure
  /** The controller's rule and its cure, for the reason of a failure. */
  readonly message: string
}
type Explanation = Pick<RouteRuleFailure, 'rule' | 'reason' | 'fix'>

const SYNTAXES: Readonly<Record<PathSyntax, string>> = {
  exact: 'takes literally, and matches only itself',
  elements: 'takes literally',
  characters: 'takes literally, as the first characters of a path',
  wildcards: 'matches exactly, apart from the wildcards * and ?',
  'final-wildcard': 'matches exactly, apart from a final *',
  'final-wildcard-elements': 'matches exactly, apart from a final /* or .*',
  regex: 'reads as a regular expression for the whole path',
  'regex-or-characters':
    'reads as a regular expression for the whole path if it has one of ^+*[]%, and otherwise literally',
  guess: 'takes literally',
}

const ORDERS: Readonly<Record<RuleOrder, readonly [rule: string, fix: string]>> = {
  'longest-path': ['takes an exact path first, and then the longest', 'remove one of the two rules'],
  'regex-first': ['takes regular expressions before prefixes', 'give both paths the pathType Prefix'],
  'longest-rule': [
    'takes the rule whose text is longest, counting the host and the word Path or PathPrefix',
    'give both rules the same host and the pathType Prefix',
  ],
  listed: ['takes the first path that matches', 'list the more specific path first, in the same Ingress'],
  'alb-group': [
    'takes the first rule that matches: by group.order, by the name of the Ingress, and then as listed, with Exact and Prefix paths first',
    `list the more specific rule first, give both paths the pathType Prefix, or give its Ingress a lower ${ALB_GROUP_ORDER}`,
  ],
}

const CONSEQUENCES: Readonly<Record<Refusal['consequence'], string>> = {
  fails: 'cannot serve the rule',
  skipped: 'skips the rule',
  'blocks-ingress': 'serves no rule of this Ingress',
}

const formatPath = ({ pathType, path }: IngressRoute): string => (path ? `${pathType} ${path}` : 'defaultBackend')

function isMeantFor(route: IngressRoute, requested: string): boolean {
  const { path, pathType, matcher } = route
  const pattern = toOtherControllerPattern(path)
  if (pattern !== undefined && matchesPath({ kind: 'regex', value: pattern }, requested)) return true
  if (pathType === 'Exact') return requested === path || matchesPath(matcher, requested)
  if (pathType === 'Prefix' && matcher.kind === 'characters') return hasPathPrefix(requested, path)
  return hasPathPrefix(requested, path) || matchesPath(matcher, requested)
}

function explainUnmatchedPath(route: IngressRoute): Explanation {
  const { path, pathType, controller } = route
  const setting = getHooks(controller).findIgnoredPathSetting?.(route)
  if (setting !== undefined)
    return {
      rule: 'path',
      reason: `its path is ${formatPath(route)}, and the simulator ignores ${setting}, so a real ${controller.name} may serve the request`,
      fix: `test this path on a real cluster, or ${suggestPrefix(path)}`,
    }
  const syntax = controller.ingressRules.paths[pathType as PathType] ?? 'exact'
  const reason = `its path is ${formatPath(route)}, which ${controller.name} ${SYNTAXES[syntax]}`
  return { rule: 'path', reason, fix: suggestPrefix(path) + (controller.ingressRules.otherPathFixes ?? '') }
}

function explainRival(meant: IngressRoute, chosen: IngressRoute, requested: string): Explanation {
  const { name, ingressRules } = chosen.controller
  const rival = `${formatPath(chosen)} of Ingress ${objectKey(chosen.ingress)}`
  if (!isMeantFor(chosen, requested)) {
    const reason = `${name} compares a prefix by characters, so ${rival} also takes ${requested}`
    return { rule: 'path', reason, fix: `end that path with a slash, or add a rule for ${requested} that comes first` }
  }
  const [rule, fix] = ORDERS[ingressRules.order]
  return { rule: 'order', reason: `${rival} wins over ${formatPath(meant)}, because ${name} ${rule}`, fix }
}

export function findMisrouting(caches: InformerCaches, host: string, path: string): Misrouting | undefined {
  const chosen = findIngressRoute(caches, host, path)
  const meant = sortRoutes(listRoutesForHostname(caches, host), 'longest-path').find((each) => isMeantFor(each, path))
  if (meant === undefined || meant === chosen) return undefined
  const isSameBackend = meant.description === chosen?.description
  if (isSameBackend && meant.refusal === undefined) return undefined
  const describe = ({ rule, reason, fix }: Explanation, object = meant.routeId, consequence = ''): Misrouting => ({
    meant,
    routeRule: { controller: meant.controller.id, rule, object, reason, fix },
    message: `${meant.description}: ${reason}${consequence}; ${fix}`,
  })
  const { refusal, controller } = meant
  if (refusal !== undefined) {
    const place = refusal.object === meant.routeId ? '' : ` (in ${refusal.object}, of the same group)`
    return describe(refusal, refusal.object, `${place}, so the controller ${CONSEQUENCES[refusal.consequence]}`)
  }
  if (!matchesPath(meant.matcher, path)) return describe(explainUnmatchedPath(meant))
  if (chosen !== undefined && listRoutesOfHost(caches, host).includes(meant))
    return describe(explainRival(meant, chosen, path))
  const reason = `${host} has rules of its own, so ${controller.name} does not try the rules for ${meant.host || 'every host'}`
  return describe({ rule: 'host', reason, fix: `repeat the path under the host ${host}` })
}
