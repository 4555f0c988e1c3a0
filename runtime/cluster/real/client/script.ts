/**
 * The BusyBox script that sends requests on a real cluster, and the lines that it prints. It speaks HTTP through `nc`,
 * because BusyBox's `wget` knows only two methods, follows redirects and hides the body of an error.
 */
import { encodeBase64 } from '#base/encoding/base64'
import { quotePosix } from '#base/encoding/shell-words'

export interface ClientPlan {
  /** A path in the pod that does not exist yet. */
  readonly directory: string
  readonly host: string
  readonly port: number
  /** What the test calls its namespace, which may end `host`. */
  readonly namespace: string
  /** What to send. Without it, each connection is only opened. */
  readonly message: string | undefined
  readonly timeoutMs: number
  readonly intervalMs: number
  /** The number of requests; 0 means unlimited. */
  readonly limit: number
}

/** Requests are numbered from 0, and `elapsedMs` counts from the time at which the first was due. */
export type ClientLine =
  | { readonly type: 'sent'; readonly index: number; readonly elapsedMs: number }
  | { readonly type: 'data'; readonly index: number; readonly base64: string }
  | ({ readonly type: 'ended'; readonly index: number } & ConnectionEnd)
  /** No more requests will be sent. */
  | { readonly type: 'stopped' }

export interface ConnectionEnd {
  readonly durationMs: number
  readonly exitCode: number
  readonly stderr: string
}

/** A shell reports a signal as 128 plus its number. These are SIGUSR1 and SIGXFSZ. */
export const EXIT_CODES = { timeout: 138, responseTooLarge: 153 } as const
export const MAX_RESPONSE_MEBIBYTES = 1

/** The variable that holds the real name of the test's namespace. */
export const NAMESPACE_VARIABLE = 'POD_NAMESPACE'

/** Matches the end of a DNS name in a namespace. */
export const matchNamespaceSuffix = (namespace: string): RegExp =>
  new RegExp(String.raw`\.${namespace}(\.(?:svc|pod)(?:\.cluster\.local\.?)?)?$`)

function quoteHost({ host, namespace }: ClientPlan): string {
  const [name = '', suffix = ''] = host.split(matchNamespaceSuffix(namespace))
  if (name === host) return quotePosix(host)
  return `${quotePosix(name)}."$${NAMESPACE_VARIABLE}"${quotePosix(suffix)}`
}

/** Returns the standard input of `sh`. Arguments would put headers and bodies into the API server's audit log. */
export function createClientScript(plan: ClientPlan): string {
  // Plain `nc` closes its half of the connection after sending, which many servers take for a cancellation.
  const exchange = plan.message === undefined ? 'true' : 'cat request; exec cat >"$0"'
  return `
fail() { echo "$1" >&2; exit 1; }
for tool in base64 cat mkdir mkfifo nc rm usleep; do
  command -v $tool >/dev/null || fail "the image has no $tool"
done
[ -n "$EPOCHREALTIME" ] || fail 'the shell of the image has no EPOCHREALTIME'
# BusyBox has two versions of nc. One reports errors only with -vv, and the other lacks that flag.
case $(nc --help 2>&1) in
  *BusyBox*Verbose*) verbose=-vv ;;
  *BusyBox*) verbose= ;;
  *) fail 'the nc of the image is not that of BusyBox' ;;
esac
directory=${quotePosix(plan.directory)}
mkdir "$directory" && cd "$directory" && mkfifo silence || exit
echo '${encodeBase64(plan.message ?? '')}' | base64 -d >request || exit
ulimit -c 0
ulimit -f ${MAX_RESPONSE_MEBIBYTES * 2_048}

send() {
  began=\${EPOCHREALTIME/./}
  nc $verbose ${quoteHost(plan)} ${plan.port} -e sh -c '${exchange}' $1.out >/dev/null 2>$1.err &
  client=$!
  # The timeout tool counts whole seconds.
  { read -t ${(Math.ceil(plan.timeoutMs) / 1_000).toFixed(3)} <>silence; kill -USR1 $client; } >/dev/null 2>&1 &
  timer=$!
  wait $client 2>/dev/null
  code=$?
  duration=$((\${EPOCHREALTIME/./} - began))
  kill $timer 2>/dev/null
  if [ -s $1.out ]; then
    data=$(base64 -w 4000 $1.out) || return
    # Requests share one pipe, in which only writes of up to 4096 bytes stay whole.
    for part in $data; do echo "data $1 $part"; done
  fi
  errors=
  while read -r line; do errors="$errors$line "; done <$1.err
  echo "ended $1 $duration $code $errors"
  rm -f $1.out $1.err
}

# Each request runs in the background at a fixed time from the start, so a slow one does not lower the rate.
start=\${EPOCHREALTIME/./}
index=0
while [ $index != ${plan.limit || 'unlimited'} ] && [ ! -e stop ]; do
  elapsed=$((\${EPOCHREALTIME/./} - start))
  pause=$((index * ${Math.round(plan.intervalMs * 1_000)} - elapsed))
  if [ $pause -gt 0 ]; then
    usleep $((pause < 100000 ? pause : 100000))
    continue
  fi
  echo "sent $index $elapsed" || exit
  send $index &
  index=$((index + 1))
done
echo stopped
wait
rm -r "$directory"
exit
`
}

/** Ending `kubectl exec` would leave the script running, and lose the requests in flight. It may have ended by itself. */
export function createStopScript({ directory }: Pick<ClientPlan, 'directory'>): string {
  return `echo >${quotePosix(`${directory}/stop`)} || [ ! -e ${quotePosix(directory)} ]\nexit\n`
}

/** Returns undefined for a line that the script does not print. */
export function parseClientLine(line: string): ClientLine | undefined {
  if (line === 'stopped') return { type: 'stopped' }
  const sent = /^sent (\d+) (\d+)$/.exec(line)
  if (sent) return { type: 'sent', index: Number(sent[1]), elapsedMs: Number(sent[2]) / 1_000 }
  const data = /^data (\d+) ([\dA-Za-z+/=]+)$/.exec(line)
  if (data) return { type: 'data', index: Number(data[1]), base64: String(data[2]) }
  const ended = /^ended (\d+) (\d+) (\d+)(.*)$/.exec(line)
  if (!ended) return undefined
  return {
    type: 'ended',
    index: Number(ended[1]),
    durationMs: Number(ended[2]) / 1_000,
    exitCode: Number(ended[3]),
    stderr: String(ended[4]).trim(),
  }
}
