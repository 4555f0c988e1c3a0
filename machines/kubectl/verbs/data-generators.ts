/** Builds the ConfigMaps and Secrets of `kubectl create`. */
import { encodeBase64 } from '#base/encoding/base64'
import { escapeHtmlInJson } from '#base/encoding/go-format'
import { CommandError, type Session } from '../session.ts'
import { type Content, requireFlag, splitPair } from './arguments.ts'

export function buildData(session: Session, encode: (value: string) => string, flags = session.flags): Content {
  const { fromLiteral = [], fromFile = [], fromEnvFile = [] } = flags
  if (fromEnvFile.length > 0 && fromLiteral.length + fromFile.length > 0)
    throw new CommandError('from-env-file cannot be combined with from-file or from-literal')
  const entries = [
    ...fromFile.flatMap((source) => readFileSource(session, source)),
    ...fromLiteral.map((pair, i) => splitPair(pair, `--from-literal number ${i + 1}`)),
    ...fromEnvFile.flatMap((path) => readEnvFile(session, path)),
  ]
  const [repeated] = entries.find(([key], i) => entries.findIndex(([other]) => other === key) < i) ?? []
  if (repeated !== undefined)
    throw new CommandError(`cannot add key "${repeated}", another key by that name already exists`)
  return entries.length === 0 ? {} : { data: Object.fromEntries(entries.map(([key, value]) => [key, encode(value)])) }
}

function readFileSource(session: Session, source: string): [key: string, value: string][] {
  const [key, path] = source.includes('=') ? splitPair(source, '--from-file') : [undefined, source]
  const content = session.readFile(path)
  if (typeof content === 'string') return [[key ?? path.replace(/.*\//, ''), content]]
  if (key !== undefined) throw new CommandError('cannot give a key name for a directory path')
  return Object.entries(content)
}

function readEnvFile(session: Session, path: string): [key: string, value: string][] {
  const content = session.readFile(path)
  if (typeof content !== 'string') throw new CommandError('env config file cannot be a directory')
  const lines = content.split(/\r?\n/).map((line) => line.trimStart())
  return lines.flatMap((line, i) => {
    if (line === '' || line.startsWith('#')) return []
    return [splitPair(line, `line ${i + 1} of ${path}`)]
  })
}

export function buildTlsSecret(session: Session): Content {
  const readPem = (flag: 'cert' | 'key', label: string): string => {
    const text = session.readFile(requireFlag(session.flags, flag))
    const block = new RegExp(`^-----BEGIN ([A-Z ]*${label})-----\\s[^]+^-----END \\1-----`, 'm')
    if (typeof text === 'string' && block.test(text)) return encodeBase64(text)
    throw new CommandError(`tls: failed to find a PEM block of the type ${label} in --${flag}`)
  }
  return {
    type: 'kubernetes.io/tls',
    data: { 'tls.crt': readPem('cert', 'CERTIFICATE'), 'tls.key': readPem('key', 'PRIVATE KEY') },
  }
}

export function buildRegistrySecret(session: Session): Content {
  const { dockerUsername: username, dockerPassword: password, dockerEmail, fromFile } = session.flags
  const { dockerServer = 'https://index.docker.io/v1/' } = session.flags
  const type = 'kubernetes.io/dockerconfigjson'
  if (fromFile !== undefined) {
    const sources = fromFile.map((source) => (source.includes('=') ? source : `.dockerconfigjson=${source}`))
    return { type, ...buildData(session, encodeBase64, { fromFile: sources }) }
  }
  if (!username || !password || !dockerServer)
    throw new CommandError(
      'either --from-file or the combination of --docker-username, --docker-password and --docker-server is required',
    )
  const entry = { username, password, email: dockerEmail || undefined, auth: encodeBase64(`${username}:${password}`) }
  const config = escapeHtmlInJson(JSON.stringify({ auths: { [dockerServer]: entry } }))
  return { type, data: { '.dockerconfigjson': encodeBase64(config) } }
}
