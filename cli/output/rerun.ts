/** Builds the command that reproduces a finding without its recording, which holds Secrets and must stay private. */
import type { CommandUnknownOpts } from '@commander-js/extra-typings'
import { listScalars } from '#base/collections/scalars'
import { isCredentialName } from '#base/credentials'
import type { ApiObject } from '#protocol/objects'
import { REDACTED } from '#runtime/inspection/redaction/redact'
import type { Finding } from '#runtime/manifest-check/types'
import { toRelativePath } from '../common/confine.ts'
import { redactSecrets } from './filter.ts'
import { quoteForShell } from './shell.ts'

/** A flag as it was typed, before its value was parsed. */
export type GivenFlag = readonly [flag: string, value?: string | undefined]

/** The flags that the command omits, because they do not affect findings or are set for each finding. */
const OMITTED_FLAGS = new Set(
  'json junit sarif markdown report verbose fix diff workers queue experiment seed'
    .split(' ')
    .map((name) => `--${name}`),
)
/** One assignment of `--set a=1,b={x,y}`. */
const HELM_SET_ASSIGNMENT = /((?:\\.|[^\\=,])+)=(\{[^}]*\}|(?:\\.|[^\\,])*)/gs
const URL_WITH_CREDENTIALS = /:\/\/[^/]*@/

const givenFlags = new WeakMap<CommandUnknownOpts, readonly GivenFlag[]>()

export const getGivenFlags = (command: CommandUnknownOpts): readonly GivenFlag[] => givenFlags.get(command) ?? []

/** Records the raw command-line text of each flag that is defined on the command so far. */
export function recordFlags<Command extends CommandUnknownOpts>(command: Command): Command {
  for (const option of command.options)
    command.on(`option:${option.name()}`, (value) => {
      const flag = option.long ?? ''
      givenFlags.set(command, [...getGivenFlags(command), typeof value === 'string' ? [flag, value] : [flag]])
    })
  return command
}

/**
 * A template can hash or encode a value, which secret redaction would then not recognize. So a value of `--set` is
 * shown only if it is in no Secret, and is trivial or can be read elsewhere.
 *
 * @param chartTexts The files of the charts, whose content counts as public.
 */
function createSetFlagRedactor(objects: readonly ApiObject[], chartTexts: readonly string[]) {
  const secrets = objects.filter(({ kind }) => kind === 'Secret') as { data?: object; stringData?: object }[]
  const secretTexts = secrets.flatMap(({ data = {}, stringData = {} }) => [
    ...listScalars(data).map((encoded) => Buffer.from(encoded, 'base64').toString()),
    ...listScalars([data, stringData]),
  ])
  const publicTexts = [...chartTexts, ...listScalars(objects.filter(({ kind }) => kind !== 'Secret'))]
  const isPublic = (key: string, value: string): boolean => {
    if (/^(true|false|null|)$/.test(value)) return true
    const isInSecret = secretTexts.some((text) => (value.length < 4 ? text === value : text.includes(value)))
    if (isInSecret || isCredentialName(key) || URL_WITH_CREDENTIALS.test(value)) return false
    return /^\d{1,3}$/.test(value) || publicTexts.some((text) => text.includes(value))
  }
  return (assignments: string): string =>
    assignments.replaceAll(HELM_SET_ASSIGNMENT, (assignment, key: string, value: string) => {
      const items = /^\{.*\}$/s.test(value) ? value.slice(1, -1).split(',') : [value.replaceAll(/\\(.)/gs, '$1')]
      return items.every((item) => isPublic(key, item)) ? assignment : `${key}=${REDACTED}`
    })
}

/** Returns a function that narrows the present command to the experiment and seed of a finding. */
export function createRerunFormatter(
  paths: readonly string[],
  given: readonly GivenFlag[],
  objects: readonly ApiObject[],
  chartTexts: readonly string[],
): (finding: Pick<Finding, 'experiment' | 'seed'>) => string {
  const filterValues = createSetFlagRedactor(objects, chartTexts)
  // A path is either the whole value, or follows the `=` of `--program IMAGE=FILE`.
  const formatValue = (flag: string, value: string) =>
    flag === '--set' ? filterValues(value) : toRelativePath(value).replace(/(?<==).*/, toRelativePath)
  const flags = given
    .filter(([flag]) => !OMITTED_FLAGS.has(flag))
    .map(([flag, value]): GivenFlag => [flag, value && formatValue(flag, value)])
  const common = formatCommandLine('check', paths, flags)
  return ({ experiment, seed }) => `${common} --experiment ${quoteForShell(experiment)} --seed ${seed}`
}

/** Hides the values that look like credentials, for use before the manifests and their Secrets are known. */
export function redactCredentials([flag, value]: GivenFlag): GivenFlag {
  const redact = (assignment: string, key: string) => (isCredentialName(key) ? `${key}=${REDACTED}` : assignment)
  const shown = flag === '--set' ? value?.replaceAll(HELM_SET_ASSIGNMENT, redact) : value
  return [flag, shown?.replaceAll(new RegExp(URL_WITH_CREDENTIALS, 'g'), `://${REDACTED}@`)]
}

export function formatCommandLine(name: string, paths: readonly string[], flags: readonly GivenFlag[]): string {
  const inputs = paths.map((path) => (/^-./.test(path) ? `./${path}` : path))
  const words = ['orrery', name, ...inputs, ...flags.flat().filter((word) => word !== undefined)]
  // Secret values are redacted first, because they would not be recognized after shell quoting.
  return words.map((word) => quoteForShell(redactSecrets(word))).join(' ')
}
