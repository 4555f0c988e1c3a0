/** The picture of the user's application. Start with `describeApplication` for what it shows. */

import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { optionsObjectSchema } from '#actor-model/options/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import { redactFlowchart, renderFlowchartMermaid, renderFlowchartSvg } from '#runtime/diagrams/flowchart'
import { checkDiagramOptions, type PageOptions } from '#runtime/diagrams/steps'
import type { DowntimeTable } from '../downtime/types.ts'

/** The options of `drawApplication`. */
export interface DrawApplicationOptions extends Pick<PageOptions, 'theme'> {
  /** The output format. Default `'svg'`. */
  readonly format?: 'svg' | 'mermaid' | undefined
  /**
   * Each workload with a figure for `node-loss` says how long the loss of a node keeps it down, as in
   * `{ 'StatefulSet/default/db': { 'node-loss': 360 } }`. `orrery draw --application` takes the figures from the baseline.
   */
  readonly downtime?: DowntimeTable | undefined
}

/**
 * Draws the workloads of a cluster, the routes that lead to them, and the calls between them. A route that reaches no
 * pod and a call that a NetworkPolicy denies are red. A call whose address is only in a program's code is missing,
 * unless `dependsOn` declares it.
 *
 * The picture has no image tag, pod name, count of ready pods or part of a Secret, so a release does not change it.
 *
 * @throws {DiagramOptionsError} When an option is invalid, or the cluster has no workload, Service or route.
 * @example
 * writeFileSync('application.svg', await drawApplication(cluster))
 */
export async function drawApplication(cluster: Cluster, options: DrawApplicationOptions = {}): Promise<string> {
  checkArguments('drawApplication(cluster, options)', arguments, [v.unknown(), optionsObjectSchema])
  checkDiagramOptions('run', 'application', options)
  if (cluster?.reader === undefined)
    throw new DiagramOptionsError('drawApplication needs a cluster, such as the result of createCluster(app)')
  // Whoever imports this module only to draw a machine does not need to load the simulator.
  const { describeApplication } = await import('./describe.ts')
  const { getRedactor } = await import('#runtime/inspection/redaction/cluster-redactor')
  // The path of a webhook, for example, may be a token.
  const { redactText } = getRedactor(cluster)
  const chart = redactFlowchart(describeApplication(cluster, options.downtime), redactText)
  if (chart.boxes.length === 0) throw new DiagramOptionsError('there is no workload, Service or route to draw')
  if (options.format === 'mermaid') return renderFlowchartMermaid(chart, redactText)
  return renderFlowchartSvg(chart, options.theme)
}
