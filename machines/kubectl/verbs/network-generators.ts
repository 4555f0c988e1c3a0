/** Builds the Services and Ingresses of `kubectl create`. */
import { CommandError, type Session } from '../session.ts'
import { type Content, omitEmpty, parsePairs, requireFlag, splitLists, toIntOrString } from './arguments.ts'

export function buildServiceOfType(type: string, { flags }: Session, name: string): Content {
  const externalName = type === 'ExternalName' ? requireFlag(flags, 'externalName') : undefined
  const ports = splitLists(flags.tcp).map((pair) => {
    const [, port, target = port] = /^(\d+)(?::([a-z\d-]+))?$/.exec(pair) ?? []
    if (port === undefined) throw new CommandError(`invalid --tcp "${pair}", expected PORT[:TARGET_PORT]`)
    return {
      name: pair.replace(':', '-'),
      port: Number(port),
      protocol: 'TCP',
      targetPort: toIntOrString(target),
      nodePort: flags.nodePort,
    }
  })
  const needsPorts = flags.clusterip !== 'None' && externalName === undefined
  if (needsPorts && ports.length === 0) throw new CommandError('at least one tcp port specifier must be provided')
  const labels = { app: name }
  const spec = { type, selector: labels, ports: omitEmpty(ports), clusterIP: flags.clusterip, externalName }
  return { metadata: { labels }, spec, status: { loadBalancer: {} } }
}

export function buildIngress({ flags }: Session): Content {
  const { rule = [], defaultBackend } = flags
  if (rule.length === 0 && !defaultBackend)
    throw new CommandError(
      'not enough information provided: every ingress has to either specify a default-backend (which catches all traffic) or a list of rules (which catch specific paths)',
    )
  const parsed = rule.map(parseRule)
  const rules = [...new Set(parsed.map(({ host }) => host))].map((host) => ({
    host,
    http: { paths: parsed.filter((each) => each.host === host).map(({ path }) => path) },
  }))
  const secured = parsed.filter(({ hasTls, host, secretName }) => hasTls && (host ?? secretName) !== undefined)
  const tls = [...new Set(secured.map(({ secretName }) => secretName))].map((secretName) => {
    const hosts = secured.filter((each) => each.secretName === secretName).flatMap(({ host }) => host ?? [])
    return { secretName, hosts: omitEmpty([...new Set(hosts)]) }
  })
  const spec = {
    ingressClassName: flags.class,
    defaultBackend: defaultBackend ? parseBackend(defaultBackend) : undefined,
    rules: omitEmpty(rules),
    tls: omitEmpty(tls),
  }
  return { metadata: { annotations: parsePairs(flags.annotation, '--annotation') }, spec, status: { loadBalancer: {} } }
}

function parseRule(rule: string) {
  const [, host, path, backend, tls, secretName] =
    /^([\w*.-]+)?(\/[^=]*)=([^,]+)(,tls(?:=([\w.-]+)?)?)?$/.exec(rule) ?? []
  if (path === undefined || backend === undefined)
    throw new CommandError(`rule ${rule} is invalid and should be in format host/path=svcname:svcport[,tls[=secret]]`)
  const pathType = path.endsWith('*') ? 'Prefix' : 'Exact'
  return {
    host,
    secretName,
    hasTls: tls !== undefined,
    path: { path: path.replace(/\*$/, ''), pathType, backend: parseBackend(backend) },
  }
}

function parseBackend(text: string) {
  const [, name, port] = /^([\w-]+):([\w-]+)$/.exec(text) ?? []
  if (port === undefined) throw new CommandError(`the backend ${text} should be in format servicename:serviceport`)
  return { service: { name, port: /^\d+$/.test(port) ? { number: Number(port) } : { name: port } } }
}
