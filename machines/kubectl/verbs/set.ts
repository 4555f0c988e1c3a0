/** `kubectl set image`, `set env`, `set resources` and `set selector` (kubectl/pkg/cmd/set). */

import { compareStrings } from '#base/collections/compare'
import type { ApiObject, ConfigMap, core } from '#protocol/objects'
import { EDIT_FLAGS, editObjects, splitPairs, updateField, updatePodSpec } from '../editing.ts'
import { parseSelector } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { parseResourceList } from './arguments.ts'

export const setVerbs: Verbs = {
  'set image': {
    description: 'Changes images with `CONTAINER=IMAGE`. `*` matches every container.',
    example: 'set image deployment/web app=nginx:1.27',
    flags: EDIT_FLAGS,
    *run(session) {
      const { resources, pairs } = splitPairs(session.operands, 'image')
      if (pairs.length === 0) throw new CommandError('at least one image update is required')
      yield* editObjects(session, { operands: resources }, ({ object }) => {
        let changed = object
        for (const { key, value } of pairs) {
          if (!value || (key !== '*' && key.includes('*')))
            throw new CommandError(`invalid image format: ${key}; use CONTAINER=IMAGE`)
          changed = updateContainers(session, changed, key, (container) => ({ ...container, image: value }))
        }
        return { object: changed, operation: 'image updated', unchanged: '' }
      })
    },
  },
  'set env': {
    description: 'Sets environment variables with `KEY=VALUE`, and removes them with `KEY-`.',
    example: 'set env deployment/web MODE=fast',
    flags: [...EDIT_FLAGS, 'containers', 'env', 'from', 'prefix'],
    run: setEnv,
  },
  'set resources': {
    description: 'Sets the requests and limits of containers.',
    example: 'set resources deployment/web --requests=cpu=100m --limits=cpu=200m,memory=256Mi',
    flags: [...EDIT_FLAGS, 'containers', 'limits', 'requests'],
    *run(session) {
      const { limits, requests, containers = '*' } = session.flags
      if (!limits && !requests)
        throw new CommandError('you must specify an update to requests or limits (in the form of --requests/--limits)')
      const setResources = ({ resources, ...container }: core.Container): core.Container => ({
        ...container,
        resources: {
          ...resources,
          ...(limits && { limits: { ...resources?.limits, ...parseResourceList(limits) } }),
          ...(requests && { requests: { ...resources?.requests, ...parseResourceList(requests) } }),
        },
      })
      yield* editObjects(session, {}, ({ object }) => ({
        object: updateContainers(session, object, containers, setResources),
        operation: 'resource requirements updated',
        unchanged: '',
      }))
    },
  },
  'set selector': {
    description: 'Replaces the selector of a Service with `KEY=VALUE[,KEY=VALUE]`.',
    example: 'set selector service/web app=web,version=green',
    flags: ['all', 'filename', 'dryRun', 'output'],
    run: setSelector,
  },
}

function* setSelector(session: Session): Steps {
  const text = session.operands.at(-1)
  if (text === undefined) throw new CommandError('one selector is required')
  const requirements = parseSelector(text)
  // The parser gives `a=b` and `a in (b)` the same operator, but kubectl refuses the second.
  const hasOnlyEqualities = !text.includes('(') && requirements.every(({ operator }) => operator === 'In')
  if (!hasOnlyEqualities)
    throw new CommandError('the selector of a Service can only have the form KEY=VALUE[,KEY=VALUE]')
  const labels = requirements.map(({ key, values }) => [key, values[0]])
  const selector = labels.length > 0 ? Object.fromEntries(labels) : undefined
  yield* editObjects(session, { operands: session.operands.slice(0, -1) }, ({ info, object }) => {
    if (info.name !== 'services') throw new CommandError('setting a selector is only supported for Services')
    return { object: updateField(object, 'spec.selector', () => selector), operation: 'selector updated' }
  })
}

/**
 * If no container matches, the command still makes its other changes. It then fails, except that `set env` only warns.
 *
 * @param pattern A container's name, in which `*` matches any text.
 */
function updateContainers(
  session: Session,
  object: ApiObject,
  pattern: string,
  change: (container: core.Container) => core.Container,
) {
  const expression = new RegExp(`^${pattern.replace(/[^\w*-]/g, '\\$&').replaceAll('*', '.*')}$`)
  const update = (containers: readonly core.Container[]) =>
    containers.map((container) => (expression.test(container.name) ? change(container) : container))
  return updatePodSpec(object, (spec) => {
    const { containers, initContainers } = spec
    if (![...containers, ...(initContainers ?? [])].some(({ name }) => expression.test(name))) {
      const problem = `unable to find container named "${pattern}"`
      if (session.name === 'set env') session.warn(problem)
      else session.fail(new CommandError(problem))
    }
    return {
      ...spec,
      containers: update(containers),
      ...(initContainers && { initContainers: update(initContainers) }),
    }
  })
}

function* setEnv(session: Session): Steps {
  const { env = [], from, prefix = '', containers = '*' } = session.flags
  const { resources, pairs } = splitPairs([...session.operands, ...env], 'environment')
  const given = pairs.flatMap(({ key, value }) => (value === undefined ? [] : { name: key, ...(value && { value }) }))
  const imported = from === undefined ? [] : yield* importVariables(session, from)
  const variables = [...given, ...imported].map((variable) => ({ ...variable, name: prefix + variable.name }))
  const removed = pairs.filter(({ value }) => value === undefined).map(({ key }) => key)
  const setVariables = ({ env: current = [], ...container }: core.Container): core.Container => {
    // A variable that exists keeps its place.
    const byName = new Map([...current, ...variables].map((variable) => [variable.name, variable]))
    for (const name of removed) byName.delete(name)
    return { ...container, ...(byName.size > 0 && { env: [...byName.values()] }) }
  }
  yield* editObjects(session, { operands: resources }, ({ object }) => ({
    object: updateContainers(session, object, containers, setVariables),
    operation: 'env updated',
    unchanged: '',
  }))
}

/** Returns a variable that refers to each key of a ConfigMap or Secret. */
function* importVariables(session: Session, source: string): Steps<core.EnvVar[]> {
  const [type = '', name = ''] = source.split('/')
  const info = yield* session.resolveType(type)
  const field = { configmaps: 'configMapKeyRef', secrets: 'secretKeyRef' }[info.name]
  if (field === undefined || name === '') throw new CommandError('--from needs configmap/NAME or secret/NAME')
  const { object } = yield* session.request({ verb: 'get', resource: info.name, namespace: session.namespace, name })
  return Object.keys((object as ConfigMap).data ?? {})
    .sort(compareStrings)
    .map((key) => ({ name: key.replace(/\W/g, '_').toUpperCase(), valueFrom: { [field]: { name, key } } }))
}
