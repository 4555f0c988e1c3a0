/** Ensures that a queue worker runs the same code and manifests as the submitting command, and only from its own checkout. */

import { realpathSync } from 'node:fs'
import { isAbsolute, relative, sep } from 'node:path'
import { tryCall } from '#actor-model/base/try-call'
import { hashFiles } from '../../common/build-version.ts'
import { isFile, isInside } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { digestModule } from '../../input/code-digest.ts'
import { listRepositoryRoots } from '../../input/gitops/repository.ts'
import { InputWatcher, readVersion } from '../../input/input-watcher.ts'
import type { InputDigests, JobContext } from './types.ts'

/** @throws {InvalidInputError} Unless the file, after following links, is project code below the working directory. */
function toCheckoutPath(file: string): string {
  const path = isFile(file) ? relative(realpathSync('.'), realpathSync(file)) : '..'
  const segments = path.split(sep)
  if (isAbsolute(path) || segments[0] === '..' || segments.includes('node_modules'))
    throw new InvalidInputError(
      `${file} is not in the checkout ${process.cwd()}. Workers run only their own copy of a scenario, program or config file: start this command and orrery tools worker in the project's root.`,
    )
  return segments.join('/')
}

/** Makes the paths of a context relative to the working directory. @throws {InvalidInputError} When one is outside it. */
export const confineToCheckout = ({ config, scenario, programs, ...context }: JobContext): JobContext => ({
  ...context,
  config: typeof config === 'string' ? toCheckoutPath(config) : config,
  scenario: scenario && { ...scenario, file: scenario.file && toCheckoutPath(scenario.file) },
  ...(programs && { programs: programs.map(({ name, ...program }) => ({ ...program, name: toCheckoutPath(name) })) }),
})

/** Returns a digest of the config file and of the scenario file. Each includes what it imports from the project. */
export function digestCodeFiles({ config, scenario }: JobContext): Record<string, string> {
  return Object.fromEntries(
    [config, scenario?.file || undefined].flatMap((file) =>
      typeof file === 'string' ? [[file, digestModule(file)]] : [],
    ),
  )
}

/** The code that reads the file reports why it cannot. */
const digestFile = (path: string): string => tryCall(() => hashFiles([path])) ?? 'unreadable'

/** Starts to note the manifests, charts and folders that this thread reads. Only running a test shows which they are. */
export const watchInputs = (): InputWatcher => new InputWatcher([], { identifyFile: digestFile, reloadsModules: false })

/** Leaves out what lies outside the repository, such as temporary files, whose paths mean nothing on another machine. */
export function listInputDigests({ versions }: InputWatcher): InputDigests {
  const [root = '.'] = listRepositoryRoots('')
  const inputs = [...versions].filter(([path]) => isInside(root, path))
  return Object.fromEntries(inputs.map(([path, digest]) => [relative('.', path).replaceAll(sep, '/') || '.', digest]))
}

/** Returns the first file or folder that has another digest in this checkout. */
export const findDifferentInput = (digests: InputDigests): string | undefined =>
  Object.keys(digests).find((path) => readVersion(path, digestFile) !== digests[path])
