/** `orrery inspect`: opens the inspector on a live cluster, a scenario or a recording. */

import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster/options/options'
import { InvalidInputError, reportError } from '../errors.ts'
import { applyManifestInput, warnAboutMissingObjects } from '../input/apply-manifests.ts'
import { withConfig } from '../input/config.ts'
import { type InputFlags, loadManifestPaths } from '../input/manifests.ts'
import { LiveInspector } from '../inspector/live.ts'
import { renderLivePage, renderPlaygroundPage, renderReportPage } from '../inspector/page.ts'
import { openInBrowser } from '../inspector/report.ts'
import { isModulePath, isRecordingArgument, runInputAndRecordTrace } from '../inspector/run-input.ts'
import { type InspectorServer, startInspectorServer } from '../inspector/server.ts'
import {
  createCommandWithInputFlags,
  INPUT_FLAG_NAMES,
  parseWholeNumberFlag,
  rejectFlags,
  toClusterOptions,
} from '../options.ts'
import { writeOutputFile } from '../output/files.ts'
import { assertSafeOutputs } from '../output/overwrite.ts'
import { printLine } from '../output/terminal.ts'
import { LiveClock } from '../serve/live-clock.ts'

export const inspectCommand = () =>
  createCommandWithInputFlags('inspect')
    .argument('[paths...]', 'manifests for a live cluster, a scenario file, or a recording')
    .option('--port <n>', 'the loopback port; 0 takes any free port', parseWholeNumberFlag, 0)
    .option('--no-open', 'only print the URL')
    .option('--playground <file>', 'write the playground instead: one HTML file that runs a cluster in the browser')
    .action(async (paths, flags, command) => {
      const options = toClusterOptions(flags)
      if (flags.playground !== undefined) {
        if (paths.length + Object.keys(options).length > 0)
          throw new InvalidInputError('--playground takes no paths or cluster options; apply manifests in the page')
        rejectFlags(command, [...INPUT_FLAG_NAMES, 'port'], 'has no effect with --playground')
        assertSafeOutputs({ playground: flags.playground })
        writeOutputFile(flags.playground, await renderPlaygroundPage(), 'html')
        return printLine(`Playground: ${flags.playground}`)
      }
      if (paths.every((path) => isModulePath(path) || isRecordingArgument(path)))
        rejectFlags(command, INPUT_FLAG_NAMES, 'needs manifests to apply')
      if (flags.port > 65_535) throw new InvalidInputError('--port must be at most 65535')
      const title = paths.filter((path) => path.length < 100).join(' ') || 'orrery inspect'
      const { url } = paths.some((path) => isModulePath(path) || isRecordingArgument(path))
        ? await startInspectorServer(
            await renderReportPage(title, await runInputAndRecordTrace(paths, options, flags, { hasScript: true })),
            flags.port,
          )
        : await inspectLiveCluster(title, paths, options, flags)
      printLine(`Inspector: ${url}\nPress Ctrl-C to stop.`)
      if (flags.open) await openInBrowser(url)
    })

async function inspectLiveCluster(
  title: string,
  paths: readonly string[],
  options: Partial<ClusterOptions>,
  { port, ...flags }: InputFlags & { readonly port: number },
): Promise<InspectorServer> {
  const cluster = createCluster({ ...withConfig(options), strict: false })
  const inspector = new LiveInspector(cluster)
  const input = loadManifestPaths(paths, cluster.profile, flags)
  applyManifestInput(cluster, input)
  warnAboutMissingObjects(cluster, input)
  cluster.system.discardRecording()
  const server = await startInspectorServer(await renderLivePage(title), port, inspector)
  inspector.clock = new LiveClock(cluster.system, {
    pace: 'real',
    quietMs: 0,
    countInboundCalls: () => 0,
    onError: (error) => process.exit(reportError(error)),
  })
  inspector.clock.start()
  return server
}
