/**
 * Shows the problems of `checkTest` beside the lines of the manifests in GitHub Actions. The test runners cannot do
 * that: Vitest's reporter annotates only files that it has run, and `node:test` has no such reporter.
 */

import { groupBy } from '#actor-model/base/collections'
import { findManifestSource } from '#manifests/source-position'
import { toRepositoryPath } from '../../common/confine.ts'
import type { ConfigOrigin } from '../../input/config.ts'
import type { Annotation } from '../../output/terminal.ts'
import { formatProblem, type ReportStyle } from './format.ts'
import { mayBeAccepted, type Problem, type Subject } from './problems.ts'

export const isGitHubActions = (): boolean => process.env['GITHUB_ACTIONS'] === 'true'

/** A problem of something that no manifest declares, such as the check itself, goes to the config file. */
function locate({ object, file, line }: Subject, { config, manifests }: ConfigOrigin) {
  const place = file === undefined ? findManifestSource(manifests, object) : { file, line }
  return { file: toRepositoryPath(place?.file ?? config.file), line: place?.line ?? 1 }
}

/** The report joins the objects that have the same cause. Here, each has its own annotation. */
export const toAnnotations = (problem: Problem, origin: ConfigOrigin, style: ReportStyle): Annotation[] =>
  groupBy(problem.subjects, ({ object, line }) => `${object}:${line}`).map((subjects) => ({
    level: mayBeAccepted(problem) ? 'warning' : 'error',
    ...locate(subjects[0], origin),
    title: `kube-orrery: ${problem.cause ?? problem.label.toLowerCase()}`,
    message: formatProblem({ ...problem, subjects }, style).join('\n'),
  }))
