/** Reads the command line of `node`, and `NODE_OPTIONS`. See https://nodejs.org/api/cli.html. */

export interface NodeArguments {
  readonly script: string
  readonly args: readonly string[]
  /** The options of the command line, without those of `NODE_OPTIONS`. */
  readonly execArgv: readonly string[]
  /** In the order in which Node.js loads them. */
  readonly preloads: readonly { readonly kind: 'require' | 'import'; readonly specifier: string }[]
  readonly exposesGc: boolean
  /** The options that would change what the program does, but are not simulated. */
  readonly unsupportedOptions: readonly string[]
}

interface NodeOption {
  readonly name: string
  readonly value: string | undefined
}

export const TYPESCRIPT_RUNNER = /^(?:.*\/)?(?:tsx|ts-node(?:-esm|-script|-transpile-only)?)$/
/** `tsx FILE` and `ts-node FILE` are `node FILE`, because the runtime itself compiles TypeScript. */
export const NODE_COMMAND = new RegExp(`^(?:.*/)?node(?:js)?$|${TYPESCRIPT_RUNNER.source}`)

const matchAnyOf = (patterns: string): RegExp => new RegExp(`^--?(?:${patterns.split(/\s+/).join('|')})$`)

const OPTION_WITHOUT_SCRIPT = matchAnyOf('[cehipv] pe check eval help interactive print run test version')
const OPTION_WITH_VALUE = matchAnyOf(`r require import (experimental-)?loader C conditions env-file(-if-exists)? title
  disable-warning dns-result-order inspect-port max-http-header-size unhandled-rejections`)
/** These concern memory, diagnostics, TLS or IPv6, which are not simulated, or turn on what a program has anyway. */
const HARMLESS_OPTION = matchAnyOf(`max-(old|semi)-space-size(-percentage)? optimize-for-size gc-interval
  inspect(-port)? enable-source-maps trace-.+ no-warnings no-deprecation disable-warning stack-trace-limit title
  heapsnapshot-near-heap-limit report-on-fatalerror use-(openssl|bundled|system)-ca tls-.+ dns-result-order
  no-network-family-autoselection no-node-snapshot harmony experimental-(fetch|(json-)?modules|(strip|transform)-types)`)
/** The runtime itself compiles TypeScript and maps stack traces. */
const TYPESCRIPT_LOADER = /^(?:tsx|ts-node|@swc-node\/register|esbuild-register|source-map-support)(?:\/|$)/

/** The options of tsx and ts-node that only concern compiling and watching. */
const RUNNER_OPTION = matchAnyOf(`T transpile-only transpileOnly type-check files esm swc log-error pretty
  prefer-ts-exts no-cache clear-screen`)
const RUNNER_OPTION_WITH_VALUE = matchAnyOf('P project tsconfig O compiler-options include exclude ignore')

/** Returns the arguments with which `node` does the same as a command that matches `NODE_COMMAND`. */
export function toNodeWords([name = '', ...words]: readonly string[]): string[] {
  if (!TYPESCRIPT_RUNNER.test(name)) return words
  if (words[0] === 'watch') words.shift()
  const nodeOptions: string[] = []
  while (words[0]?.startsWith('-')) {
    const option = words[0]
    const hasSeparateValue = OPTION_WITH_VALUE.test(option) || RUNNER_OPTION_WITH_VALUE.test(option)
    const taken = words.splice(0, hasSeparateValue ? 2 : 1)
    const flag = option.replace(/=.*/, '')
    if (!RUNNER_OPTION.test(flag) && !RUNNER_OPTION_WITH_VALUE.test(flag)) nodeOptions.push(...taken)
  }
  return [...nodeOptions, ...words]
}

/** Removes the leading options from `words`, and returns them. */
function takeOptions(words: string[]): NodeOption[] {
  const options: NodeOption[] = []
  while (words[0]?.startsWith('-')) {
    const [flag = '', ...valueParts] = (words.shift() as string).split('=')
    if (flag === '--') break
    const name = flag.replaceAll('_', '-')
    if (valueParts.length > 0) options.push({ name, value: valueParts.join('=') })
    else options.push({ name, value: OPTION_WITH_VALUE.test(name) ? words.shift() : undefined })
  }
  return options
}

/** Spaces separate words, except in double quotes. */
const splitNodeOptions = (text: string): string[] =>
  (text.match(/(?:[^\s"]|"[^"]*")+/g) ?? []).map((word) => word.replaceAll('"', ''))

/** Returns undefined if the command runs no file, as with `--eval`. */
export function parseNodeArguments(words: readonly string[], nodeOptions = ''): NodeArguments | undefined {
  const operands = [...words]
  const options = [...takeOptions(splitNodeOptions(nodeOptions)), ...takeOptions(operands)]
  const [script, ...args] = operands
  if (script === undefined || options.some(({ name }) => OPTION_WITHOUT_SCRIPT.test(name))) return undefined
  const required = []
  const imported = []
  const unsupportedOptions = []
  let exposesGc = false
  for (const { name, value = '' } of options) {
    const isDefault = name === '--unhandled-rejections' && value === 'throw'
    if (isDefault || HARMLESS_OPTION.test(name) || TYPESCRIPT_LOADER.test(value)) continue
    if (name === '-r' || name === '--require') required.push({ kind: 'require', specifier: value } as const)
    else if (name === '--import') imported.push({ kind: 'import', specifier: value } as const)
    else if (name === '--expose-gc') exposesGc = true
    else unsupportedOptions.push(name)
  }
  const execArgv = words.slice(0, -operands.length).filter((word) => word !== '--')
  return { script, args, execArgv, preloads: [...required, ...imported], exposesGc, unsupportedOptions }
}
