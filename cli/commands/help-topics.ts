/** The pages of `orrery help TOPIC`. */
import { Help, type Option } from '@commander-js/extra-typings'
import { type FaultCommandHelp, listFaultKindHelp } from '#runtime/cluster/control/fault-commands'
import { createCommandWithInputFlags } from '../input/options.ts'
import { findHelpTopic, getHelpWidth, HELP_TOPICS, type HelpTopic } from '../output/help.ts'

function formatList(heading: string, rows: readonly (readonly [term: string, description: string])[]): string {
  const help = Object.assign(new Help(), { helpWidth: getHelpWidth() })
  const termWidth = Math.max(...rows.map(([term]) => term.length))
  return [heading, ...rows.map(([term, description]) => help.formatItem(term, termWidth, description, help))].join('\n')
}

export const formatFaultCommands = (heading: string, commands: readonly FaultCommandHelp[]): string =>
  formatList(
    heading,
    commands.map(({ name, usage, summary }) => [`${name} ${usage}`, summary]),
  )

export async function listTopicOptions(topic: HelpTopic): Promise<Option[]> {
  // Other commands import this file, and must not load the diagrams with it.
  const command = topic === 'drawing' ? (await import('./draw.ts')).drawCommand() : createCommandWithInputFlags(topic)
  return command.options.filter((option) => findHelpTopic(option) === topic)
}

export async function formatHelpTopic(topic: HelpTopic): Promise<string> {
  const { heading } = HELP_TOPICS[topic]
  if (topic === 'faults') return formatFaultCommands(heading, listFaultKindHelp())
  return formatList(
    heading,
    (await listTopicOptions(topic)).map(({ flags, description }) => [flags, description]),
  )
}
