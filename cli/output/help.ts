/** The layout of `--help`. Options that many commands share, or that few users need, have a page of their own. */
import { type CommandUnknownOpts, Help, type HelpConfiguration, type Option } from '@commander-js/extra-typings'

/** The pages of `orrery help TOPIC`. An option appears on a page if its help group is the page's heading. */
export const HELP_TOPICS = {
  cluster: { heading: 'Cluster options:', summary: 'options of the cluster, such as --nodes and --kube-version' },
  manifests: {
    heading: 'Manifest options:',
    summary: 'options for reading manifests, such as --namespace and --values',
  },
  drawing: { heading: 'Drawing options:', summary: 'rarer options of draw, such as --all and --pods-in' },
  faults: { heading: 'Kinds of fault:', summary: 'the kinds of fault' },
} as const

export type HelpTopic = keyof typeof HELP_TOPICS

export const HELP_TOPIC_NAMES = Object.keys(HELP_TOPICS) as HelpTopic[]

/** A longer list of choices is left out of an option's description. The error for an invalid value still lists it. */
const MAX_LISTED_CHOICES = 10

/** Returns the page that describes an option, or undefined if its command's help does. */
export const findHelpTopic = (option: Option): HelpTopic | undefined =>
  HELP_TOPIC_NAMES.find((name) => HELP_TOPICS[name].heading === option.helpGroupHeading)

export const listHelpTopics = (command: CommandUnknownOpts): HelpTopic[] =>
  HELP_TOPIC_NAMES.filter((name) => command.options.some((option) => findHelpTopic(option) === name))

export const getHelpWidth = (): number => (process.stdout.isTTY && process.stdout.columns) || 100

export const HELP_CONFIGURATION: HelpConfiguration = {
  subcommandTerm: (command) => command.name(),
  optionDescription(option) {
    const hasManyChoices = (option.argChoices?.length ?? 0) > MAX_LISTED_CHOICES
    return hasManyChoices ? option.description : new Help().optionDescription(option)
  },
  formatHelp(command, help) {
    // Shared options are filtered out here instead of being hidden, so that Commander still suggests them after a typo.
    const ownOptions = help.visibleOptions(command).filter((option) => findHelpTopic(option) === undefined)
    help.visibleOptions = () => ownOptions
    const topics = command.parent === null ? HELP_TOPIC_NAMES : listHelpTopics(command)
    const links = topics.map((name) => `orrery help ${name.padEnd(10)} lists ${HELP_TOPICS[name].summary}\n`)
    const text = new Help().formatHelp(command, help)
    return links.length === 0 ? text : `${text}\n${links.join('')}`
  },
}
