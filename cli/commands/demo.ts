/** `npm start`: deploys the example shop and rolls out a new version while a node loses power. */

import { join, resolve } from 'node:path'
import { Command } from '@commander-js/extra-typings'
import { formatSimulatedTime } from '#actor-model/options/duration'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'
import { PACKAGE_ROOT } from '../common/package-root.ts'
import { applyManifestInput } from '../input/apply-manifests.ts'
import { loadManifestPaths } from '../input/manifests.ts'
import { parseWholeNumberFlag } from '../input/options.ts'
import { renderReportPage } from '../inspector/page.ts'
import type { StoryLine } from '../inspector/protocol.ts'
import { openInBrowser } from '../inspector/report.ts'
import { writeOutputFile } from '../output/files.ts'
import { assertSafeOutputs } from '../output/overwrite.ts'
import { formatResourceTables } from '../output/tables.ts'
import { colorize, ProgressLine, pluralize, printLine as print } from '../output/terminal.ts'
import { formatTimelineEntry } from '../output/timeline.ts'

const EXAMPLE_SHOP_FOLDER = 'docs/examples/shop'

export const demoCommand = () =>
  new Command('demo')
    .option('--seed <n>', 'the seed for all random choices; the same seed gives the same run', parseWholeNumberFlag)
    .option('--report <file>', 'where to write the HTML report, in which you can step through the run', 'report.html')
    .option('--no-system-pods', 'run the control plane and add-ons as plain processes, and not as pods in kube-system')
    .option('--verbose', 'print every Kubernetes Event of the run')
    .option('--no-open', 'do not open the report in a browser')
    .action(async ({ seed, report, verbose, open, systemPods }) => {
      assertSafeOutputs({ report })
      const cluster = createCluster({ nodes: 3, systemPods, ...(seed === undefined ? {} : { seed }) })
      const recorder = new TraceRecorder(cluster)
      const progress = new ProgressLine()
      const printLine = (line: string): void => {
        progress.done()
        print(line)
      }
      cluster.clock.addObserver(() => progress.show(`${formatSimulatedTime(cluster.now)}  ${recorder.stepCount} steps`))
      const timeline = verbose
        ? new ClusterTimeline(cluster, (entry) => printLine(formatTimelineEntry(entry)))
        : undefined
      const story: StoryLine[] = []
      runDemo(cluster, (milestone) => {
        recorder.mark('note', milestone)
        story.push({ step: recorder.stepCount - 1, text: milestone })
        printLine(`${colorize('dim', formatSimulatedTime(cluster.now).padStart(10))}  ${colorize('bold', milestone)}`)
      })
      timeline?.stop()
      print(`\n${formatResourceTables(cluster, ['nodes', 'deployments', 'pods'], 'shop')}`)
      const trace = { ...recorder.takeChunk(), story }
      writeOutputFile(report, await renderReportPage('A rollout during a node failure', trace), 'html')
      print(`Inspect: ${report} (${recorder.stepCount} steps, ${pluralize(cluster.assumptions.length, 'assumption')})`)
      if (open) await openInBrowser(resolve(report))
    })

function runDemo(cluster: Cluster, announce: (milestone: string) => void): void {
  const folder = join(PACKAGE_ROOT, EXAMPLE_SHOP_FOLDER)
  const isRolledOut = () =>
    ['cart', 'api', 'web']
      .map((name) => cluster.deployment(name, { namespace: 'shop' }))
      .every(({ available, rolledOut }) => available && rolledOut)
  announce(`The control plane and three nodes are ready. Applying ${EXAMPLE_SHOP_FOLDER}.`)
  applyManifestInput(cluster, loadManifestPaths([folder], cluster.reader.profile))
  cluster.runUntil(isRolledOut)
  announce('The shop is available. Rolling out api:1.5.0.')
  cluster.kubectl.setImage('deployment/api', { api: 'registry.example.com/shop/api:1.5.0' }, { namespace: 'shop' })
  cluster.run('4s')
  cluster.faults.powerOff('node-2')
  announce('node-2 loses power during the rollout.')
  cluster.runUntil(() => !cluster.node('node-2').ready)
  announce('node-2 is marked NotReady. Its pods tolerate that for five minutes.')
  cluster.run('10s')
  cluster.runUntil(isRolledOut, { within: '20m' })
  announce('The pods of node-2 have been replaced, and the rollout is complete.')
  cluster.faults.powerOn('node-2')
  cluster.runUntil(() => cluster.node('node-2').ready)
  cluster.run('10s')
  announce('node-2 is Ready again.')
}
