/** What a verb can do: send requests, run flows and print. */
import { type CustomResourceOptions, withCustomResources } from '#api/schema/custom-resource'
import { type ApiProfile, findResourceByAlias, type ResourceInfo } from '#api/schema/schema'
import { isSuccessResponse } from '#client/requests'
import type {
  ApiDiscoverRequest,
  ApiDiscoverResponse,
  ApiRequest,
  ApiResponse,
  UserInfo,
  WatchEvents,
  WatchFailed,
} from '#protocol/api'
import type { KubectlCommandLine, KubectlFailure, KubectlFile, KubectlFinished, KubectlFlow } from '#protocol/kubectl'
import type { Flags } from './flags.ts'
import { appendFailure, appendOutput, appendWarnings, NO_OUTPUT, toApiFailure, toCommandFailure } from './output.ts'

/** A parsed command line. */
export interface Invocation {
  /** The words of the verb, such as `rollout undo`. */
  readonly name: string
  readonly operands: readonly string[]
  readonly flags: Flags
  /** The arguments after `--`. */
  readonly command: readonly string[]
}

/** What a command waits for next. */
export type Step =
  | { readonly do: 'call'; readonly request: ApiRequest | ApiDiscoverRequest }
  | { readonly do: 'runFlow'; readonly flow: KubectlFlow; readonly user: UserInfo }
  | { readonly do: 'watch'; readonly request: ApiRequest }
  | { readonly do: 'sleep'; readonly ms: number }
export type Reply =
  ApiResponse | ApiDiscoverResponse | KubectlFinished | WatchEvents | WatchFailed | { readonly type: 'slept' }
export type Steps<Result = void> = Generator<Step, Result, Reply>
export type Request = Omit<ApiRequest, 'type' | 'user'>

/** Ends a command with an error, or only its work on one object if `Session.forEach` catches it. */
export class CommandError extends Error {
  override name = 'CommandError'
  readonly failure: KubectlFailure
  readonly exitCode: number

  /** @param failure A text is printed after `error: `. */
  constructor(failure: KubectlFailure | string, exitCode = 1) {
    super(typeof failure === 'string' ? failure : failure.message)
    this.failure = typeof failure === 'string' ? toCommandFailure(failure) : failure
    this.exitCode = exitCode
  }
}

/** Whether the value of a flag is a manifest, a patch or a pair instead of a path. It may hold a Secret. */
export const isInlineContent = (path: string): boolean => /[{=\n]|: /.test(path)

/** Ends a command whose result is unknown. */
export const toNotSimulated = (message: string) => new CommandError({ reason: 'NotSimulated', message })

/**
 * One execution of a verb. A request that gets no response never returns to the verb: the `kubectl` statechart
 * ends or retries the command.
 */
export class Session {
  readonly name: string
  readonly operands: readonly string[]
  readonly flags: Flags
  readonly command: readonly string[]
  /** The namespace of the flag, or else the default one. */
  readonly namespace: string
  /** The time of the latest reply, in ms since the epoch. */
  now = 0
  /** The same without the host's clock skew, for deadlines. */
  monotonicNow = 0
  output = NO_OUTPUT
  exitCode = 0
  /**
   * Set once the command only follows, so that stopping it is no failure. The caller stops it at its limit, and with
   * `untilQuiet` also when the cluster is quiet.
   */
  follows: 'untilQuiet' | 'untilExit' | undefined
  /** The namespace that the command has chosen for later ones. */
  nextNamespace: string | undefined
  private readonly line: KubectlCommandLine
  private readonly user: UserInfo
  private readonly builtIn: ApiProfile
  private discovered: ApiProfile | undefined

  constructor(line: KubectlCommandLine, invocation: Invocation, user: UserInfo, builtIn: ApiProfile) {
    this.line = line
    this.name = invocation.name
    this.operands = invocation.operands
    this.flags = invocation.flags
    this.command = invocation.command
    this.namespace = this.flags.namespace || (line.namespace ?? 'default')
    this.user = this.flags.as ? toImpersonatedUser(this.flags.as, this.flags.asGroup) : user
    this.builtIn = builtIn
  }

  /** Sends a request, and returns its response even if that is an error. `--dry-run=server` applies to writes. */
  *send(request: Request): Steps<ApiResponse> {
    const isWrite = request.verb !== 'get' && request.verb !== 'list'
    const options = {
      ...request.options,
      ...(request.verb === 'patch' && { fieldValidation: 'Warn' as const }),
      ...(isWrite && this.flags.dryRun === 'server' && { dryRun: true }),
    }
    const complete = { type: 'api.request', user: this.user, wantsWarnings: true, ...request, options } as const
    const response = (yield { do: 'call', request: complete }) as ApiResponse
    this.output = appendWarnings(this, response).output
    return response
  }

  /** @throws {CommandError} When the response is an error. */
  *request(request: Request): Steps<ApiResponse> {
    const response = yield* this.send(request)
    if (!isSuccessResponse(response)) throw new CommandError(toApiFailure(response))
    return response
  }

  /**
   * Waits for the next changes after the request's `resourceVersion`.
   *
   * @throws {CommandError} When the watch fails.
   */
  *watch(request: Omit<Request, 'verb'>): Steps<WatchEvents> {
    const complete = { ...request, type: 'api.request', user: this.user, verb: 'watch' } as const
    const reply = (yield { do: 'watch', request: complete }) as WatchEvents | WatchFailed
    if (reply.type === 'watch.failed') throw new CommandError(toApiFailure(reply))
    return reply
  }

  /** Runs a flow to its end, prints its output, and returns whether it has succeeded. */
  *runFlow(flow: KubectlFlow): Steps<boolean> {
    const finished = (yield { do: 'runFlow', flow, user: this.user }) as KubectlFinished
    this.output = appendOutput(this, finished).output
    this.exitCode ||= finished.exitCode
    return finished.exitCode === 0
  }

  /** Visits every item. An error is printed and fails the command, but does not stop the others (`ContinueOnError`). */
  *forEach<Item>(items: readonly Item[], visit: (item: Item) => Steps): Steps {
    for (const item of items) {
      try {
        yield* visit(item)
      } catch (error) {
        if (!(error instanceof CommandError)) throw error
        this.fail(error)
      }
    }
  }

  /** Returns every resource that the server offers, custom ones included. */
  *discover(): Steps<ApiProfile> {
    if (this.discovered !== undefined) return this.discovered
    const { customResources } = (yield { do: 'call', request: { type: 'api.discover' } }) as ApiDiscoverResponse
    this.discovered = withCustomResources(this.builtIn, customResources as readonly CustomResourceOptions[])
    return this.discovered
  }

  /**
   * @param alias Such as `deploy`, `Deployment` or `deployments.apps`.
   * @throws {CommandError} When the server has no such resource.
   */
  *resolveType(alias: string): Steps<ResourceInfo> {
    const info = findResourceByAlias(this.builtIn, alias) ?? findResourceByAlias(yield* this.discover(), alias)
    if (info === undefined) throw new CommandError(`the server doesn't have a resource type "${alias}"`)
    return info
  }

  /**
   * @param path The value of a flag with `isPath`, or `-` for stdin.
   * @throws {CommandError} When it does not exist.
   */
  readFile(path: string): KubectlFile {
    const content = path === '-' ? (this.line.stdin ?? '') : this.line.files?.[path]
    if (content !== undefined) return content
    if (/^https?:\/\//.test(path))
      throw toNotSimulated('reading a URL is not simulated; download the file, and pass its path')
    if (isInlineContent(path))
      throw new CommandError(
        'a flag that takes a path was given content; write it to a file, or pass a manifest with "-f -" and "stdin"',
      )
    throw new CommandError(`the path "${path}" does not exist`)
  }

  /** Writes to stdout, without adding a line break. */
  write(stdout: string): void {
    this.output = appendOutput(this, { stdout }).output
  }
  /** Writes to stderr without failing, and without adding a line break. */
  writeError(stderr: string): void {
    this.output = appendOutput(this, { stderr }).output
  }
  /** Prints a warning about a likely mistake. Like those of the API server, it becomes a warning of a test. */
  warn(warning: string): void {
    this.output = appendWarnings(this, { warnings: [warning] }).output
  }
  /** Prints an error. The command goes on, but will not exit with 0. */
  fail({ failure, exitCode }: CommandError): void {
    this.output = appendFailure(this, failure).output
    this.exitCode = exitCode
  }
}

/** Models `WithImpersonation` in apiserver/pkg/endpoints/filters. */
function toImpersonatedUser(name: string, groups?: readonly string[]): UserInfo {
  const [, namespace] = /^system:serviceaccount:([^:]+):[^:]+$/.exec(name) ?? []
  const implied = namespace === undefined ? [] : ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  const authentication = name === 'system:anonymous' ? 'system:unauthenticated' : 'system:authenticated'
  return { name, groups: [...(groups ?? implied), authentication] }
}
