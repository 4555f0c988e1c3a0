/**
 * The ways in which controllers differ when they choose the rule and the backend of a request. Each controller's row has
 * its own values.
 */

/**
 * How a controller reads the path of an Ingress's rule.
 *
 * - `exact`: `/api` matches only itself.
 * - `elements`: `/api` matches `/api` and `/api/orders`, as the Ingress API specifies for `Prefix`.
 * - `characters`: `/api` also matches `/api-docs`.
 * - `wildcards`: `*` is any text, and `?` any character. Without them, the path is exact.
 * - `final-wildcard`: the path is exact, unless it ends in `*`.
 * - `final-wildcard-elements`: the path is exact, but `/api/*` and `/api.*` are read like the prefix `/api`.
 * - `regex`: a regular expression for the whole path.
 * - `regex-or-characters`: `regex` if the path has one of `^+*[]%`, and otherwise `characters`.
 * - `guess`: a regular expression or wildcards if the path looks like one, and otherwise `characters`.
 */
export type PathSyntax =
  | 'exact'
  | 'elements'
  | 'characters'
  | 'wildcards'
  | 'final-wildcard'
  | 'final-wildcard-elements'
  | 'regex'
  | 'regex-or-characters'
  | 'guess'

export type PathType = 'Exact' | 'Prefix' | 'ImplementationSpecific'

/**
 * Which of several matching rules wins.
 *
 * - `longest-path`: an exact path, and then the longest one.
 * - `regex-first`: an exact path, then the longest regular expression, and then the longest prefix.
 * - `longest-rule`: the rule with the longest text in Traefik's syntax.
 * - `listed`: the first one, by the name of its Ingress and then by its position.
 * - `alb-group`: the first one, as `buildListenerRules` of the AWS Load Balancer Controller lists them.
 */
export type RuleOrder = 'longest-path' | 'regex-first' | 'longest-rule' | 'listed' | 'alb-group'

/**
 * What becomes of a rule that a controller cannot serve.
 *
 * - `fails`: the rule takes its requests, and answers 503.
 * - `skipped`: the requests go to the next rule that matches.
 * - `blocks-ingress`: the controller creates no load balancer, so no rule of the Ingress or its group is served.
 */
export type Consequence = 'fails' | 'skipped' | 'blocks-ingress'

export interface IngressRules {
  /** The controller skips a rule whose type has no entry. */
  readonly paths: Readonly<Partial<Record<PathType, PathSyntax>>>
  /** Paths that block the whole Ingress, as a regular expression for each type. */
  readonly invalidPaths?: Readonly<Partial<Record<PathType, string>>>
  /** Set if paths ignore case, a final `*` of the types `Exact` and `Prefix` is dropped, and `/` is the default. */
  readonly hasAzurePaths?: true
  /** Continues the advice for a path that does not match. */
  readonly otherPathFixes?: string
  readonly order: RuleOrder
  /** Whether a request that matches no rule of its own host goes on to the rules for a wildcard and for every host. */
  readonly triesOtherHosts: boolean
  /** Whether `*.example.com` matches `a.b.example.com`, leaves it to the rules for every host, or answers 404. */
  readonly deeperHosts: 'match' | 'pass' | 'rejected'
  /** Set if a request for `/docs` is redirected to a rule's path `/docs/`. */
  readonly redirectsToSlash?: true
  /** Set if rules without a host, or with a wildcard in it, are skipped. */
  readonly needsHost?: true
  /** Set if only the last entry of `spec.rules` for a host counts. */
  readonly replacesRepeatedHosts?: true
  /**
   * Which requests the `defaultBackend` gets, if no rule matches them: those for the hosts of its Ingress, those for
   * any host, those for hosts without rules, any if its Ingress has no rules, or none.
   */
  readonly defaultBackend: 'own-hosts' | 'all-hosts' | 'other-hosts' | 'without-rules' | 'ignored'
  /** Whether a backend may name the `targetPort` of a Service's port, in place of its number or name. */
  readonly acceptsTargetPort: boolean | 'assumed'
  readonly missingService: Consequence
  readonly missingPort: Consequence
  readonly externalName: Consequence | 'served'
  /** The controller's setting that allows ExternalName Services. It is off by default. */
  readonly externalNameSetting?: string
  /** Set if each Ingress, or each group of them, gets a load balancer of its own. */
  readonly separates?: 'ingresses' | 'groups'
  /** Set if the class counts only in the deprecated annotation. */
  readonly needsClassAnnotation?: true
  /** Set if a host and a path have one backend, which only a canary may share. */
  readonly hasCanaries?: true
  /** The status of a request that no rule takes. */
  readonly unroutedStatus: 404 | 502 | 503
}

export interface HttpRouteRules {
  /** The fields of a rule that the controller does not implement. */
  readonly ignoredFields?: readonly ('timeouts' | 'retry')[]
  /** The first release that implements `timeouts` and `retry`, if older ones are still common. */
  readonly fieldsSince?: string
  /** The number of retries of a `retry` without `attempts`. Default 1. */
  readonly defaultRetries?: number
  readonly refusesExternalNames?: true
  /** Set if only the listener with the most specific host name gets a request, by the controller's conformance report. */
  readonly isolatesListeners?: true
  /** Set if a regular expression may match any part of a value, and not only the whole. */
  readonly searchesRegexes?: true
  /** Set if a listener's port only names an entry point, such as 8000, which the controller's Service exposes as 80. */
  readonly hasEntryPoints?: true
}
