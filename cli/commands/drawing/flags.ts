/** The flags of `orrery draw`, and their conversion to the options of the library. */

import { Argument, Option } from '@commander-js/extra-typings'
import { COMPONENTS } from '#machines/components'
import { BUILT_IN_MACHINE_IDS } from '#runtime/cluster/statecharts/machine-ids'
import type { CommandHook } from '../../input/options.ts'
import {
  createCommandWithInputFlags,
  createModelPathOption,
  parseMomentFlag,
  parseWholeNumberFlag,
} from '../../input/options.ts'
import { withSuggestions } from '../../output/completion.ts'
import { HELP_TOPICS } from '../../output/help.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { createStateOption } from '../../testing/test-files/state-function.ts'

export const FORMATS = ['svg', 'mermaid', 'dot', 'plantuml', 'json', 'html', 'png', 'ts'] as const
export type Format = (typeof FORMATS)[number]
export type TextFormat = Exclude<Format, 'png'>
export const EXTENSIONS_BY_FORMAT: Record<Format, string> = {
  svg: '.svg',
  mermaid: '.mmd',
  dot: '.dot',
  plantuml: '.puml',
  json: '.json',
  html: '.html',
  ts: '.ts',
  png: '.png',
}

export const defineCommand = (beforeConfig: CommandHook) =>
  createCommandWithInputFlags('draw', beforeConfig)
    .addArgument(
      withSuggestions(
        new Argument(
          '[inputs...]',
          'what to draw: a component, a controller or a state machine (--list shows them), a Kubernetes kind, your own machine in FILE.ts[#name], or the manifests of your application. To draw a run, name manifests (default: those of the config file), a scenario, a model or a recording',
        ),
        [...new Set([...COMPONENTS.map(({ name }) => name), ...BUILT_IN_MACHINE_IDS])],
      ),
    )
    .optionsGroup('Source:')
    .option('--list', 'list the components and machines to draw; with --format json, only machines')
    .option(
      '--overlay <inputs...>',
      'run these manifests or this scenario, model or recording, and highlight the transitions taken and the final states in the statechart',
    )
    .optionsGroup('Filter:')
    .option(
      '--object <kind/name>',
      'when drawing a run, show only this object, the objects that it owns, their claims and volumes, and what caused their changes',
    )
    .option(
      '--actors <names>',
      'when drawing a run, show only what these components do, such as kubelet,etcd/cp-1',
      (names) => names.split(','),
    )
    .option(
      '--since <time>',
      'when drawing a run, begin at this simulated time, such as 90s, or with note:N at the Nth call of cluster.note()',
      parseMomentFlag,
    )
    .option(
      '--until <time>',
      'when drawing a run, end at this simulated time, or with note:N at the Nth call of cluster.note()',
      parseMomentFlag,
    )
    .option('--focus <state>', 'in a statechart, draw only this state and the states nested in it')
    .option('--depth <n>', 'in a statechart, draw this many levels of nested states', parseWholeNumberFlag)
    .optionsGroup('View (default: a summary of the component or machine; for a filtered run, a sequence diagram):')
    .option('--statechart', "draw the named machine's actual states and transitions, instead of a summary")
    .option('--detail', 'add the descriptions of states and the names of actions to a statechart')
    .option(
      '--lifecycle <kind>',
      'draw the states that the objects of this kind went through, in a run or in the output of kubectl get --watch; with --format json or ts, write them as an XState machine',
    )
    .option('--sequence', 'draw a sequence diagram of which component changed which object')
    .option('--messages', 'draw a sequence diagram with a row for each message between components')
    .option('--timeline', 'draw the states of nodes and pods over time, faults and failed requests')
    .option('--architecture', 'draw which component calls which in a run (default: the example shop)')
    .option('--application', "draw the workloads, routes and calls of manifests (default: the config file's)")
    .optionsGroup('Page:')
    .option('--slide', 'draw 16:9 slides with no text below 14 px: FILE.svg, FILE-2.svg and so on, or one HTML file')
    .addOption(
      new Option(
        '--theme <theme>',
        "the colours of the picture; by default, they follow the viewer's light or dark mode",
      ).choices(['auto', 'light', 'dark'] as const),
    )
    .addOption(
      new Option(
        '--format <format>',
        'the file format (default: from the extension of --out, or else svg). html gives one page with all slides, or with all diagrams of a component or machine. png needs the package @resvg/resvg-js',
      ).choices(FORMATS),
    )
    .option(
      '--out <path>',
      'the output file, or with --all a folder (default: standard output). In a Markdown file, only the picture below the marker of this command changes',
    )
    .option('--check', 'write nothing, and exit with 1 if the picture in --out is out of date')
    .optionsGroup(HELP_TOPICS.drawing.heading)
    .option('--all', 'draw every built-in state machine, into the folder of --out')
    .addOption(
      new Option(
        '--pages',
        'with --all, write Markdown pages with the diagrams and transitions of the machines',
      ).conflicts(['format', 'theme', 'slide', 'depth', 'detail']),
    )
    .addOption(createModelPathOption())
    .option(
      '--actor <address>',
      'with --overlay, highlight only this instance of the machine, such as kubelet/node-1 (default: all instances)',
    )
    .option(
      '--pods-in <namespace>',
      'with --timeline, show only the pods of this namespace (default: all pods except add-ons)',
    )
    .addOption(createStateOption())
    .option('--background', 'like --messages, but include heartbeats, health checks and Raft messages')

export type DrawFlags = ReturnType<ReturnType<typeof defineCommand>['opts']>

/** The range may still name notes, whose times are known only after the run. */
export const toUnresolvedFilter = ({ object, actors, since, until, podsIn }: DrawFlags) => ({
  object,
  actors,
  since,
  until,
  namespace: podsIn,
})
export const toPage = ({ slide, theme }: DrawFlags, format: TextFormat) => ({
  slide,
  theme,
  // `checkDiagramOptions` has compared the format with those of the view.
  format: format as 'svg',
  onWarning: (text: string) => printErrorLine(`warning: ${text}`),
})
/** A PNG is drawn as SVG, which `renderFiles` converts. */
export const toTextFormat = (format: Format): TextFormat => (format === 'png' ? 'svg' : format)
