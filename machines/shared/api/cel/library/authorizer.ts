/** Authorization checks in CEL expressions (k8s.io/apiserver/pkg/cel/library/authz.go). */
import type { CelLibrary } from '../engine.ts'

/** The action to authorize: a verb on a resource or on a non-resource path. */
export interface RequestAttributes {
  readonly verb: string
  readonly group?: string
  readonly resource?: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
  readonly path?: string
}
export interface AuthorizationDecision {
  readonly allowed: boolean
  /** The binding that allowed the request or, for a denial, any role resolution errors. */
  readonly reason: string
}
interface ServiceAccount {
  readonly namespace: string
  readonly name: string
}
/** @param serviceAccount The ServiceAccount to authorize instead of the requesting user. */
export type CelAuthorizeFunction = (
  request: RequestAttributes,
  serviceAccount?: ServiceAccount,
) => AuthorizationDecision

/** A builder for an authorization check. The CEL function `check(verb)` runs it. */
class Check {
  readonly authorize: CelAuthorizeFunction
  readonly attributes: Omit<RequestAttributes, 'verb'>
  constructor(authorize: CelAuthorizeFunction, attributes: Omit<RequestAttributes, 'verb'>) {
    this.authorize = authorize
    this.attributes = attributes
  }
  equals(other: Check): boolean {
    return JSON.stringify(this.attributes) === JSON.stringify(other.attributes)
  }
  with(extraAttributes: Omit<RequestAttributes, 'verb'>): this {
    return new (this.constructor as typeof Check)(this.authorize, { ...this.attributes, ...extraAttributes }) as this
  }
}
class PathCheck extends Check {}
class GroupCheck extends Check {}
class ResourceCheck extends Check {}

export class CelAuthorizer {
  readonly authorize: CelAuthorizeFunction
  /** An authorization check prefilled with the resource of the admission request. */
  readonly requestResource: ResourceCheck
  constructor(authorize: CelAuthorizeFunction, request: Omit<RequestAttributes, 'verb'>) {
    this.authorize = authorize
    this.requestResource = new ResourceCheck(authorize, request)
  }
  equals(other: CelAuthorizer): boolean {
    return this === other
  }
}

class Decision {
  readonly verdict: AuthorizationDecision
  constructor(verdict: AuthorizationDecision) {
    this.verdict = verdict
  }
  equals({ verdict }: Decision): boolean {
    return this.verdict.allowed === verdict.allowed && this.verdict.reason === verdict.reason
  }
}

const runCheck = ({ authorize, attributes }: Check, verb: string): Decision =>
  new Decision(authorize({ ...attributes, verb }))
function requireNonEmpty(argumentName: string, text: string): string {
  if (text.trim() === '') throw new Error(`${argumentName} must not be empty`)
  return text
}

const qualifyTypeName = (name: string): string => `kubernetes.authorization.${name}`
const [A, P, G, R, D] = ['Authorizer', 'PathCheck', 'GroupCheck', 'ResourceCheck', 'Decision'].map(qualifyTypeName) as [
  string,
  string,
  string,
  string,
  string,
]
export const CEL_AUTHORIZER_TYPE = A

export const CEL_AUTHORIZATION_LIBRARY: CelLibrary = {
  types: { [R]: ResourceCheck, [A]: CelAuthorizer, [P]: PathCheck, [G]: GroupCheck, [D]: Decision },
  fields: { [A]: { requestResource: R } },
  functions: {
    [`${A}.path(string): ${P}`]: ({ authorize }: CelAuthorizer, path: string) =>
      new PathCheck(authorize, { path: requireNonEmpty('path', path) }),
    [`${A}.group(string): ${G}`]: ({ authorize }: CelAuthorizer, group: string) => new GroupCheck(authorize, { group }),
    [`${A}.serviceAccount(string, string): ${A}`]: (
      { authorize, requestResource }: CelAuthorizer,
      namespace: string,
      name: string,
    ) => new CelAuthorizer((request) => authorize(request, { namespace, name }), requestResource.attributes),
    [`${G}.resource(string): ${R}`]: ({ authorize, attributes }: GroupCheck, resource: string) =>
      new ResourceCheck(authorize, { ...attributes, resource: requireNonEmpty('resource', resource) }),
    [`${R}.subresource(string): ${R}`]: (check: Check, subresource: string) => check.with({ subresource }),
    [`${R}.namespace(string): ${R}`]: (check: Check, namespace: string) => check.with({ namespace }),
    [`${R}.name(string): ${R}`]: (check: Check, name: string) => check.with({ name }),
    [`${R}.fieldSelector(string): ${R}`]: (check: Check) => check,
    [`${R}.labelSelector(string): ${R}`]: (check: Check) => check,
    [`${R}.check(string): ${D}`]: runCheck,
    [`${P}.check(string): ${D}`]: runCheck,
    [`${D}.allowed(): bool`]: ({ verdict }: Decision) => verdict.allowed,
    [`${D}.reason(): string`]: ({ verdict }: Decision) => verdict.reason,
    [`${D}.errored(): bool`]: () => false,
    [`${D}.error(): string`]: () => '',
  },
}
