/** The client's side of an exec or attach, over a WebSocket or SPDY (kubelet/pkg/cri/streaming/remotecommand). */
import type { Duplex } from 'node:stream'
import { decodeExecStdin, encodeExecOutput } from '#machines/control-plane/kube-apiserver/http'
import type { PodExecOptions } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import { newBadRequest } from '#machines/control-plane/kube-apiserver/statuses'
import type { PodExecResult } from '#protocol/api'
import { closeChannels, onChannelMessage, sendChannelMessage, V4_CHANNEL_PROTOCOLS } from './channel-socket.ts'
import {
  acceptChannelWebSocket,
  acceptSpdy,
  type HttpUpgradeRequest,
  isSpdyUpgrade,
  NORMAL_CLOSURE,
} from './upgrade.ts'

export interface ExecConnection {
  /** WebSocket protocols before v5 can end stdin only by disconnecting. */
  readonly canCloseStdin: boolean
  /** Sends output and, unless a shell is waiting for input, the exit status. */
  send(result: PodExecResult): void
  onStdin(listener: (input: Uint8Array | 'end') => void): void
  onClose(listener: () => void): void
  /** @param exceededLimit Describes the input limit that the client exceeded, if that is the reason. */
  close(exceededLimit?: string): void
}

const V5_PROTOCOL = 'v5.channel.k8s.io'
const WEBSOCKET_PROTOCOLS = [V5_PROTOCOL, ...V4_CHANNEL_PROTOCOLS, 'channel.k8s.io', 'base64.channel.k8s.io']
const MESSAGE_TOO_BIG = 1_009
/** SPDY stream types, indexed by WebSocket channel. */
const STREAM_TYPES = ['stdin', 'stdout', 'stderr', 'error', 'resize']

export function acceptExecConnection(upgrade: HttpUpgradeRequest, options: PodExecOptions): Promise<ExecConnection> {
  const { stdin, stdout = true, stderr = true, tty } = options
  const channels = [stdin, stdout, stderr && !tty, true, tty].flatMap((isOpen, channel) => (isOpen ? [channel] : []))
  return isSpdyUpgrade(upgrade) ? acceptOverSpdy(upgrade, channels) : acceptOverWebSocket(upgrade, channels)
}

async function acceptOverWebSocket(upgrade: HttpUpgradeRequest, channels: readonly number[]): Promise<ExecConnection> {
  const client = await acceptChannelWebSocket(upgrade, WEBSOCKET_PROTOCOLS)
  // An empty message on the first output channel tells the client that the connection is established.
  sendChannelMessage(client, Uint8Array.of(channels.find((channel) => channel > 0) as number))
  return {
    canCloseStdin: client.protocol === V5_PROTOCOL,
    send(result) {
      for (const message of encodeExecOutput(result, /^v[45]/.test(client.protocol)))
        if (channels.includes(message[0] as number)) sendChannelMessage(client, message)
    },
    onStdin: (listener) =>
      onChannelMessage(client, (message) => {
        const input = decodeExecStdin(message)
        if (input !== undefined) listener(input)
      }),
    onClose: (listener) => void client.once('close', listener),
    close: (exceededLimit) =>
      closeChannels(client, exceededLimit === undefined ? NORMAL_CLOSURE : MESSAGE_TOO_BIG, exceededLimit),
  }
}

/** Resolves when the client has opened a stream for each channel. */
async function acceptOverSpdy(upgrade: HttpUpgradeRequest, channels: readonly number[]): Promise<ExecConnection> {
  const { socket } = upgrade
  const streams = new Map<number, Duplex>()
  await new Promise<void>((resolve) =>
    acceptSpdy(upgrade, 'v4.channel.k8s.io', ({ streamtype = '' }, stream) => {
      streams.set(STREAM_TYPES.indexOf(streamtype), streamtype === 'stdin' ? stream : stream.resume())
      if (channels.every((channel) => streams.has(channel))) resolve()
    }),
  )
  return {
    canCloseStdin: true,
    send(result) {
      for (const message of encodeExecOutput(result)) streams.get(message[0] as number)?.write(message.subarray(1))
    },
    onStdin: (listener) =>
      void streams
        .get(0)
        ?.on('data', listener)
        .on('end', () => listener('end')),
    onClose: (listener) => void socket.once('close', listener),
    close(exceededLimit) {
      if (exceededLimit !== undefined)
        streams.get(STREAM_TYPES.indexOf('error'))?.write(JSON.stringify(newBadRequest(exceededLimit)))
      // The client disconnects once it has read every stream to its end.
      for (const stream of streams.values()) stream.end()
    },
  }
}
