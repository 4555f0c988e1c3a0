/**
 * A database image takes its passwords only when it initializes its data. The volume keeps their hashes and the data's
 * version, so that a later start with other passwords can be reported, and one of another version can fail.
 */

import { hashString, type RecordDiagnosticNoteEffect } from '#actor-model/contract'
import { getOwnProperty } from '#base/collections/own-property'
import { PLACEHOLDER_VALUE } from '#manifests/placeholders'
import {
  type ContainerFileSystem,
  DIRECTORY_ENTRY,
  getFileEntry,
  isWithinPath,
  type VolumeFileChange,
} from './files.ts'
import { findDatabaseImage, resolveDataDirectory } from './images/databases.ts'
import { startsBuiltInServer } from './images/lookup.ts'
import type { DatabaseImage } from './images/types.ts'
import type { ContainerSimulationGap } from './shell/process.ts'
import { listVolumeMarks, locateInPodVolume, setVolumeMark } from './volume-marks.ts'

type Variables = Readonly<Record<string, string>>

interface DatabaseStart {
  readonly image: string
  /** The arguments of the image's entry point. */
  readonly args: readonly string[]
  /** Building the environment copies every Service variable, so only a database does it. */
  readonly getVariables: () => Variables
  readonly files: ContainerFileSystem
}

/** The script that initializes the data, and then starts the server. */
export const isEntryPoint = (name: string): boolean => name.endsWith('entrypoint.sh')

/** Bitnami's images start their server with `run.sh`. */
const startsServer = (args: readonly string[]): boolean =>
  startsBuiltInServer(args) || args[0]?.endsWith('/run.sh') === true

/** Scripts read such a file with `$(< file)`, which drops the final newlines. */
const readPasswordFile = (files: ContainerFileSystem, path: string): string | undefined =>
  getFileEntry(files, path)?.content.replace(/\n+$/, '')

/** Returns undefined if the password is not set, or its real value is unknown. */
function readPassword(variables: Variables, files: ContainerFileSystem, names: readonly string[]) {
  for (const name of names) {
    const path = variables[`${name}_FILE`]
    const value = path ? readPasswordFile(files, path) : variables[name]
    if (value === PLACEHOLDER_VALUE) return undefined
    if (value) return { variable: path ? `${name}_FILE` : name, hash: hashString(value) }
  }
  return undefined
}

function findDataPath(database: DatabaseImage, args: readonly string[], variables: Variables): string | undefined {
  const directory = resolveDataDirectory(database, args, (name) => variables[name])
  if (directory === undefined || database.getNodeFolder === undefined) return directory
  return `${directory}/${database.getNodeFolder(variables)}`
}

/** Stores the passwords of a database's first start on its volume, and reports those of a later start that differ. */
export function startDatabase({ image, args, getVariables, files }: DatabaseStart): {
  readonly changes: readonly VolumeFileChange[]
  readonly gaps: readonly ContainerSimulationGap[]
} {
  const database = findDatabaseImage(image, () =>
    files.mounts.flatMap((mount) => (mount.isImageVolume ? [] : mount.path)),
  )
  if (database === undefined || !startsServer(args)) return { changes: [], gaps: [] }
  const variables = getVariables()
  const path = findDataPath(database, args, variables)
  const location = path === undefined ? undefined : locateInPodVolume(files, path)
  if (location === undefined || location.mount.readOnly) return { changes: [], gaps: [] }
  const passwords = database.passwords.flatMap((names) => {
    const password = readPassword(variables, files, names)
    return password === undefined ? [] : { ...password, id: names[0] as string }
  })
  const stored = listVolumeMarks(location.mount, 'database').find((mark) => mark.path === location.path)?.entry
  const { dataVersion } = database
  if (stored === undefined) {
    const passwordHashes = Object.fromEntries(passwords.map(({ id, hash }) => [id, hash]))
    const mark = setVolumeMark(location, 'database', { ...DIRECTORY_ENTRY, content: dataVersion ?? '', passwordHashes })
    return { changes: passwords.length === 0 && dataVersion === undefined ? [] : [mark], gaps: [] }
  }
  const changed = passwords.filter(({ id, hash }) => (getOwnProperty(stored.passwordHashes, id) ?? hash) !== hash)
  const gaps = changed.map(
    ({ variable, hash }): ContainerSimulationGap => ({
      feature: 'stored-password',
      passwordHash: hash,
      detail: `${variable} differs from the password with which the volume ${location.mount.volume} was initialized`,
    }),
  )
  // A server that has started on the data of another version is assumed to have had that data upgraded.
  const isUpgraded = dataVersion !== undefined && dataVersion !== stored.content
  return { changes: isUpgraded ? [setVolumeMark(location, 'database', { ...stored, content: dataVersion })] : [], gaps }
}

/** Returns the changes by which a volume forgets the databases in a directory that has been emptied or removed. */
export function forgetDatabases(files: ContainerFileSystem, directory: string): VolumeFileChange[] {
  const location = locateInPodVolume(files, directory)
  if (location === undefined || location.mount.readOnly) return []
  return listVolumeMarks(location.mount, 'database')
    .filter(({ path }) => isWithinPath(path, location.path))
    .map(({ path }) => setVolumeMark({ ...location, path }, 'database', undefined))
}

/** The topic of the notes on passwords that a database has ignored. No trace or report shows these notes. */
export const IGNORED_PASSWORD_TOPIC = 'ignored-password'

export interface IgnoredPassword {
  /** The workload of the database. */
  readonly object: string
  readonly detail: string
  readonly passwordHash: number
}

export function noteIgnoredPassword(value: IgnoredPassword): RecordDiagnosticNoteEffect {
  const key = `${value.object} ${value.detail} ${value.passwordHash}`
  return { do: 'note', topic: IGNORED_PASSWORD_TOPIC, key, value }
}

/** The topic of the notes whose keys are the hashes of the passwords that commands may have set within a database. */
export const PASSWORD_CHANGE_TOPIC = 'password-change'

/** A statement or a command that changes a password, with the text that follows it. */
const PASSWORD_CHANGE =
  /(?:\bALTER\s+(?:USER|ROLE)\b[^;]{0,200}?\b(?:PASSWORD|IDENTIFIED)\b|\bSET\s+PASSWORD\b|\b(?:changeUserPassword|updateUser|change_password)\b|admin\b.{0,200}\spassword\s)([^;]{0,300})/gi
const ABSOLUTE_PATH = /(?<![\w/])\/[\w./-]+/g

/** Lists the values of the variables that a text names, and the contents of the files that the text or a value names. */
function listNamedValues(text: string, variables: Variables, files: ContainerFileSystem): string[] {
  const values = (text.match(/\w+/g) ?? []).flatMap((name) => getOwnProperty(variables, name) ?? [])
  const paths = [text, ...values].flatMap((each) => each.match(ABSOLUTE_PATH) ?? [])
  return [...values, ...paths.flatMap((path) => readPasswordFile(files, path) ?? [])]
}

/**
 * Notes the passwords that a command may set within a database. Database clients are not simulated, so only the text of
 * the command, and of the scripts that it names, shows that a test rotates a password properly.
 */
export function notePasswordChange(
  command: readonly string[],
  files: ContainerFileSystem,
  getVariables: () => Variables,
): readonly RecordDiagnosticNoteEffect[] {
  const line = command.join(' ')
  const scripts = (line.match(ABSOLUTE_PATH) ?? []).map((path) => getFileEntry(files, path)?.content ?? '')
  const text = [line, ...scripts].join(';')
  const passwords = [...text.matchAll(PASSWORD_CHANGE)].flatMap(([, rest = '']) => {
    const variables = getVariables()
    // A variable of the script, or one of psql such as `:'password'`, gets its value in another part of the text.
    const isIndirect = [...rest.matchAll(/(?:\$\{?|:')(\w+)/g)].some(([, name = '']) => !Object.hasOwn(variables, name))
    const literals = [...rest.split(/\\?['"]/), ...rest.split(/\s+/)]
    return [...literals, ...listNamedValues(isIndirect ? text : rest, variables, files)]
  })
  return passwords.map((each) => ({
    do: 'note',
    topic: PASSWORD_CHANGE_TOPIC,
    key: String(hashString(each)),
    value: {},
  }))
}
