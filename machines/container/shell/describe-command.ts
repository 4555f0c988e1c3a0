/** Names a command in an assumption, without the arguments that may hold the values of Secrets. */
import { NODE_COMMAND, parseNodeArguments, toNodeWords } from '../start/node-arguments.ts'
import { PACKAGE_MANAGER } from '../start/package-scripts.ts'

/** Nothing in its form tells a subcommand from a password, so only these words are shown. */
const SUBCOMMAND_WORDS: ReadonlySet<string> = new Set(
  `all apply bootstrap build create db deploy dev down generate init install latest migrate migration migrations prepare
  push rollback run schema seed serve setup start sync up update upgrade`.split(/\s+/),
)
const SCRIPT_FILE = /^[\w./-]+\.(?:[cm]?[jt]s|py|sh|sql)$/
/** This excludes options, and URLs with credentials. */
const SCRIPT_OR_PACKAGE_NAME = /^@?\w[\w:./-]*$/

function listPublicOperands(argv: readonly string[]): string[] {
  const [name = '', ...args] = argv
  if (NODE_COMMAND.test(name)) {
    const script = parseNodeArguments(toNodeWords(argv))?.script
    return script === undefined ? [] : [script]
  }
  if (PACKAGE_MANAGER.test(name)) {
    // Any other option may be followed by its value.
    const words = args.filter((word) => !/^(?:-[sqy]|--silent|--quiet|--yes)$/.test(word))
    const count = /^(?:run|run-script|exec|dlx)$/.test(words[0] ?? '') ? 2 : 1
    return words.slice(0, count).filter((word) => SCRIPT_OR_PACKAGE_NAME.test(word))
  }
  const [operand = ''] = args
  const isSubcommand = operand.split(':').every((word) => SUBCOMMAND_WORDS.has(word))
  return isSubcommand || SCRIPT_FILE.test(operand) ? [operand] : []
}

/** Gives the name, and the script or well-known subcommand that follows it, as in `knex migrate:latest`. */
export const describeCommand = (argv: readonly string[]): string => [argv[0], ...listPublicOperands(argv)].join(' ')
