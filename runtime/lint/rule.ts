/**
 * A lint rule finds the problems that can be read from manifests, without an experiment. The manifest check turns its
 * problems into findings, and a test turns them into warnings. See docs/internals/changes.md#add-a-lint-rule.
 */

import type { ApiObject } from '#protocol/objects'
import type { ManifestView } from './view.ts'

export interface Reference {
  /** The object that has the reference. */
  readonly from: ApiObject
  /** Follows the object's ID in a sentence, as `scales Deployment web` does. It identifies the reference across runs. */
  readonly claim: string
  /** Follows "but", and says what exists instead. Undefined if the reference has resolved, or is assumed to. */
  readonly problem: string | undefined
  /** The Service whose absence is the problem, as `Service/namespace/name`. */
  readonly missingService?: string
  /** The host that a setting names, with its port if it has one. */
  readonly address?: string
  /** The object or key that is referred to, as `formatTarget` names it. */
  readonly target?: string
  /** Replaces the rule's `fix` for this problem. */
  readonly fix?: string
}

export interface Problem {
  /** As `Kind/namespace/name`. */
  readonly object: string
  /** Tells apart the problems of one object. Baselines store it, so it must not vary between runs or releases. */
  readonly detail?: string
  /** Follows the object's ID and a colon, as in `its image has no tag`. */
  readonly message: string
  /** Sentences without their full stops. */
  readonly evidence: readonly string[]
  /** Replaces the rule's `fix`. */
  readonly fix?: string | undefined
  /** What must be true of the user's cluster or program for this to be a mistake, as a sentence. */
  readonly assumption?: string
  /** What is missing, such as `IngressClass/nginx`. Of an object's problems with one target, a test reports the first. */
  readonly target?: string | undefined
  /** Set by the rules of `defineReferenceRule`. */
  readonly reference?: Reference
}

export interface LintRule<Id extends string = string, Warning extends string = string> {
  /** The `cause` of its findings. */
  readonly id: Id
  readonly severity: 'error' | 'warning'
  /** Describes the problem for docs/reference/findings.md and SARIF reports. */
  readonly summary: string
  /** What to change, as a sentence. */
  readonly fix: string
  /** Set if the problem makes requests fail. Otherwise its findings have the property `config-follows`. */
  readonly property?: 'reachable'
  /** The ID of its warning in tests. Without one, only the manifest check runs the rule. */
  readonly warning?: Warning
  detect(view: ManifestView): Problem[]
  /**
   * Lists what the rule has found sound, if one run of a test may end before another creates the missing object. A test
   * does not warn of a problem whose object and detail any of its runs has listed.
   */
  listSound?(view: ManifestView): Pick<Problem, 'object' | 'detail' | 'reference'>[]
}

export const defineLintRule = <const Id extends string, const Warning extends string = never>(
  rule: LintRule<Id, Warning>,
): LintRule<Id, NoInfer<Warning>> => rule
