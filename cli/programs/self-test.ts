/** Finds out whether programs can run on this version of Node.js, before a gap can look like a bug in one of them. */
import { dirname } from 'node:path'
import { getErrorMessage } from '#actor-model/base/error-message'
import { emptyFileSystem } from '#machines/container/files'
import { openProgramFiles } from '#machines/container/node-process/files'
import type { ProgramEffect, ProgramInput } from '#protocol/program'
import { InvalidInputError } from '../common/errors.ts'
import { isTestedVersion, TESTED_VERSIONS } from './node-versions.ts'
import { ProgramThread } from './thread.ts'

const SCRIPT_PATH = '/self-test.cjs'
/** Some parts of Node.js are replaced only when their module first loads. */
const LOAD_MODULES = "for (const name of ['dns', 'fs', 'http', 'http2', 'os', 'tls', 'v8', 'zlib']) require(name)"
/** Even a minor release can add a path to the host's randomness or clock, as happened with `randomFillSync`. */
const PRINT_SAMPLES = `const { randomBytes, randomInt, randomUUID, webcrypto } = require('crypto')
const random = [randomBytes(8).toString('hex'), randomInt(2 ** 40), randomUUID(), webcrypto.getRandomValues(new Uint32Array(2))]
console.log([...random, Math.random(), Date.now(), performance.now(), process.hrtime.bigint()].join())`

const START: ProgramInput = {
  type: 'start',
  script: SCRIPT_PATH,
  args: [],
  env: {},
  cwd: '/',
  pid: 1,
  uid: 0,
  hostname: 'pod',
  ip: '10.0.0.1',
  stdin: '',
  seed: 0,
}

/** @throws {InvalidInputError} When Node.js lacks something that a program's thread replaces. */
export function requireWorkingNode(workerFile: string, version = process.versions.node): void {
  const problem = findProblem(workerFile)
  if (problem !== undefined)
    throw new InvalidInputError(
      `Programs cannot run on Node.js ${version}. They work on ${TESTED_VERSIONS}.\n  ${problem}`,
    )
  if (!isTestedVersion(version))
    process.emitWarning(`Programs in pods are not tested on Node.js ${version}. They work on ${TESTED_VERSIONS}.`)
}

function findProblem(workerFile: string): string | undefined {
  try {
    const effects = runScript(workerFile, `${PRINT_SAMPLES}\n${LOAD_MODULES}`)
    // A binding that is refused affects only the programs that use it, and their tests say so.
    const end = effects.find(({ type }) => type === 'unsupported' || type === 'exit')
    if (end === undefined) return 'A program with nothing to do did not exit.'
    if (end.type === 'exit' && end.crash !== undefined) return end.crash.message
    const isRepeatable = getFirstLine(effects) === getFirstLine(runScript(workerFile, PRINT_SAMPLES))
    return isRepeatable
      ? undefined
      : "A program can read this computer's real randomness or clock, so its runs would not be repeatable."
  } catch (error) {
    return getErrorMessage(error)
  }
}

const getFirstLine = (effects: readonly ProgramEffect[]): string | undefined =>
  effects.find((effect) => effect.type === 'output')?.text.split('\n')[0]

function runScript(workerFile: string, script: string): readonly ProgramEffect[] {
  const source = { root: dirname(workerFile), entry: '', alias: {} }
  const { files } = openProgramFiles(emptyFileSystem)
  files.change(SCRIPT_PATH, { type: 'create', kind: 'file', mode: 0o644 }, 0)
  files.change(SCRIPT_PATH, { type: 'write', position: 0, bytes: Buffer.from(script) }, 0)
  const thread = new ProgramThread({ name: SCRIPT_PATH, source, workerFile })
  try {
    return thread.handle(START, { clusterId: 0, monotonicMs: 0, wallClockMs: 0, files })
  } finally {
    thread.dispose()
  }
}
