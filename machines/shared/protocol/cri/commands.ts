/** Exec and probe requests to a running container. */

/**
 * Runs a command in a container and waits for it, for exec probes and hooks. Reply: `ExecResult`. Fails if the command
 * cannot start, or with `DeadlineExceeded` after the timeout (0 disables it).
 */
export interface ExecSync {
  readonly type: 'cri.request'
  readonly call: 'ExecSync'
  readonly containerId: string
  readonly command: readonly string[]
  readonly timeoutSeconds: number
  /** The command's entire standard input. */
  readonly stdin?: string
  /** With a TTY, a shell waits for input: the reply sets `waitingShellPid` and `ExecInput` requests follow. */
  readonly tty?: boolean
  /** Makes a shell wait for input as with a TTY, but without a prompt and with a separate stderr. */
  readonly isStdinOpen?: boolean
  readonly probe?: ProbeRequest['probe']
}

/**
 * Sends terminal input to a waiting shell; undefined `text` closes the terminal. Reply: `ExecResult`. The real CRI uses
 * a stream (`Exec`) instead.
 */
export interface ExecInput {
  readonly type: 'cri.request'
  readonly call: 'ExecInput'
  readonly containerId: string
  readonly pid: number
  readonly text: string | undefined
  /** Sends Ctrl-C. This call returns immediately, as does any call that is waiting for the shell. */
  readonly interrupts?: boolean
}

export interface ExecResult {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
  /** The PID of an interactive shell that is still running and waiting for input. */
  readonly waitingShellPid?: number
  /** For `kubectl exec`: the program or shell construct that is not simulated, so that this result is only assumed. */
  readonly unsimulated?: string
}

/**
 * A network probe from the kubelet to `container/<node>/<container id>`. Returns `probe.response`, with `error:
 * 'connection refused'` if the port is closed. Without a response the probe times out.
 */
export interface ProbeRequest {
  readonly type: 'probe.request'
  /** Which probe asks, so that a fault can fail only that one. Undefined for a lifecycle hook. */
  readonly probe?: 'liveness' | 'readiness' | 'startup'
  readonly kind: 'http' | 'tcp' | 'grpc'
  readonly port: number
  /** The path of an HTTP probe. Defaults to `/`. */
  readonly path?: string
  readonly scheme?: 'HTTP' | 'HTTPS'
  readonly host?: string
  readonly headers?: readonly { readonly name: string; readonly value: string }[]
  /** The service name of a gRPC health check. */
  readonly service?: string
}

export interface ProbeResponse {
  readonly type: 'probe.response'
  /** The HTTP status code. */
  readonly statusCode?: number
  readonly body?: string
  /** The `Location` header of an HTTP response. */
  readonly location?: string
  /** The gRPC health status: SERVING succeeds. */
  readonly serving?: 'SERVING' | 'NOT_SERVING' | 'SERVICE_UNKNOWN' | 'UNIMPLEMENTED'
  /** For how long the same probe would get the same response, unless the container exits. Undefined if unknown. */
  readonly steadyForMs?: number
  /** How often the document root of a web server has changed. The next change ends `steadyForMs`. */
  readonly rootRevision?: number | undefined
  /** See `endpointCount` in `PacketOutcome`. */
  readonly endpointCount?: number | undefined
  /** The connection error, such as `connection refused`, `connection reset by peer` or `EOF`. */
  readonly error?: string
}
