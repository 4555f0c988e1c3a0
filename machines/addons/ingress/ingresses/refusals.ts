/**
 * Finds the rules of an Ingress that its controller does not serve, and says what to write instead. For example, Traefik
 * skips a rule whose backend names a Service's `targetPort`, and an ALB is not created at all.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { describeMissingPort } from '../backends.ts'
import { getHooks } from '../controllers/index.ts'
import type { PathType } from '../controllers/routing-rules.ts'
import { type Candidate, hasLoadBalancer, type IngressRoute, type Objection, type Refusal } from './ingress-route.ts'
import { suggestPrefix } from './paths.ts'

export function findRefusal(candidate: Candidate): Refusal | undefined {
  const { ingress, controller } = candidate
  const objection =
    getHooks(controller).checkIngress?.(candidate) ??
    checkDefaultBackend(candidate) ??
    checkHost(candidate) ??
    checkPath(candidate) ??
    checkBackend(candidate)
  if (objection === undefined) return undefined
  const refusal = { ...objection, controller: controller.id, object: formatObjectId('Ingress', ingress.metadata) }
  if (refusal.consequence !== 'blocks-ingress' || !hasLoadBalancer(ingress)) return refusal
  // A real load balancer keeps its previous rules. Those are not known here, so only the faulty rule is lost.
  return { ...refusal, consequence: refusal.rule === 'path' ? 'skipped' : 'fails' }
}

/** Gives the refusal that blocks a load balancer to all the rules that would be on it. */
export function spreadBlockingRefusals(routes: readonly IngressRoute[]): readonly IngressRoute[] {
  const blocking = routes.filter(({ refusal }) => refusal?.consequence === 'blocks-ingress')
  if (blocking.length === 0) return routes
  return routes.map((route) => {
    if (blocking.includes(route) || hasLoadBalancer(route.ingress)) return route
    const sharesFate = ({ ingress, loadBalancer }: IngressRoute) =>
      ingress === route.ingress || (loadBalancer !== undefined && loadBalancer === route.loadBalancer)
    const refusal = blocking.find(sharesFate)?.refusal
    return refusal ? { ...route, refusal, upstream: { kind: 'error', status: 503, reason: refusal.reason } } : route
  })
}

function checkDefaultBackend({ ingress, host, path, controller }: Candidate): Objection | undefined {
  if (path !== '') return undefined
  const { name, ingressRules } = controller
  const skip = (reason: string): Objection => ({
    rule: 'default-backend',
    consequence: 'skipped',
    reason,
    fix: 'add a rule with the host, path: / and pathType: Prefix',
  })
  if (ingressRules.defaultBackend === 'ignored') return skip(`${name} ignores a defaultBackend`)
  if (ingressRules.defaultBackend === 'without-rules' && ingress.spec?.rules?.length)
    return skip(`${name} ignores the defaultBackend of an Ingress that has rules`)
  if (ingressRules.defaultBackend === 'other-hosts' && host !== '')
    return skip(`${name} uses a defaultBackend only for hosts without rules`)
  return undefined
}

function checkHost({ ingress, host, path, ruleIndex, controller }: Candidate): Objection | undefined {
  const { name, ingressRules } = controller
  const skipped = { rule: 'host', consequence: 'skipped' } as const
  if (ingressRules.needsHost && host === '')
    return { ...skipped, reason: `${name} ignores a rule without a host`, fix: 'give the rule a host' }
  if (ingressRules.needsHost && host.startsWith('*'))
    return { ...skipped, reason: `${name} admits no wildcard host by default`, fix: 'write a rule for each host' }
  if (!ingressRules.replacesRepeatedHosts || path === '') return undefined
  const lastIndex = ingress.spec?.rules?.findLastIndex((rule) => rule.http && (rule.host ?? '') === host)
  if (lastIndex === ruleIndex) return undefined
  const reason = `${name} uses only the last entry of spec.rules for a host`
  return { ...skipped, reason, fix: "list all of the host's paths in one entry" }
}

function checkPath({ path, pathType, controller }: Candidate): Objection | undefined {
  if (path === '') return undefined
  const { name, ingressRules } = controller
  const invalid = ingressRules.invalidPaths?.[pathType as PathType]
  if (ingressRules.paths[pathType as PathType] === undefined) {
    const reason = `${name} ignores a path of the type ${pathType}`
    return { rule: 'path', consequence: 'skipped', reason, fix: suggestPrefix(path) }
  }
  if (invalid === undefined || !new RegExp(invalid).test(path)) return undefined
  const reason = `${name} refuses the wildcard in the ${pathType} path ${path}`
  return { rule: 'path', consequence: 'blocks-ingress', reason, fix: suggestPrefix(path) }
}

/** A missing Service or port that merely fails its own requests is no matter of the controller. */
function checkBackend({ ingress, backend, service, controller }: Candidate): Objection | undefined {
  if (backend === undefined) return undefined
  const { name, ingressRules } = controller
  const { missingService, missingPort, externalName, externalNameSetting, acceptsTargetPort } = ingressRules
  const key = `${ingress.metadata.namespace}/${backend.name}`
  if (service === undefined) {
    if (missingService === 'fails') return undefined
    const fix = "add the Service, or correct the backend's name"
    return { rule: 'service', consequence: missingService, reason: `Service ${key} does not exist`, fix }
  }
  if (service.spec.type === 'ExternalName') {
    if (externalName === 'served') return undefined
    const exception = externalNameSetting ? ` unless it runs with ${externalNameSetting}` : ''
    const reason = `Service ${key} has the type ExternalName, which ${name} does not serve${exception}`
    return { rule: 'external-name', consequence: externalName, reason, fix: 'name a Service that has endpoints' }
  }
  const wanted = backend.port?.name || backend.port?.number
  const { ports = [] } = service.spec
  if (ports.some((each) => each.name === wanted || each.port === wanted)) return undefined
  const meant = ports.find(({ targetPort }) => targetPort === wanted)
  const objection = { rule: 'port', consequence: missingPort } as const
  if (meant === undefined) {
    const fix = "name one of the Service's ports"
    return missingPort === 'fails' ? undefined : { ...objection, reason: describeMissingPort(service, wanted), fix }
  }
  if (acceptsTargetPort) return undefined
  const reason = `${wanted} is the targetPort of Service ${key}, but ${name} accepts only a Service's own port`
  return { ...objection, reason, fix: `write port: { number: ${meant.port} }` }
}
