/** Corrects TypeDoc's model of the public API before it is rendered. */
import { Context, Converter, makeRecursiveVisitor, PageEvent, ReflectionKind } from 'typedoc'

const MAX_CONSTRAINT_MEMBERS = 20

/** @param {import('typedoc').Application} app */
export function load(app) {
  // A property that Valibot infers lists its one declaration twice, which TypeDoc reports as conflicting comments.
  const { getComment } = Context.prototype
  Context.prototype.getComment = function (symbol, kind) {
    symbol.declarations &&= [...new Set(symbol.declarations)]
    return getComment.call(this, symbol, kind)
  }
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    removeClutter(project)
    for (const signature of project.getReflectionsByKind(ReflectionKind.SomeSignature)) nameParameters(signature)
    for (const { comment } of project.getReflectionsByKind(ReflectionKind.All))
      for (const tag of comment?.getTags('@throws') ?? []) nameErrorClass(tag)
  })
  // Some types exceed any `maxTypeConversionDepth`. One ellipsis is enough for a union whose members are all cut off.
  app.renderer.on(PageEvent.END, (page) => {
    page.contents = page.contents?.replaceAll(/\.\.\.(?: \\\| \.\.\.)+/g, '...')
  })
}

function removeClutter(project) {
  const remove = (reflections) => {
    for (const reflection of reflections) project.removeReflection(reflection)
  }
  // Kubernetes documents its own types, which are all that these namespaces and modules hold.
  remove(project.getReflectionsByKind(ReflectionKind.Namespace))
  remove(project.getReflectionsByKind(ReflectionKind.Module).filter(({ name }) => name.startsWith('kubernetes-types/')))
  // A user cannot name a member whose key is one of our symbols.
  remove(project.getReflectionsByKind(ReflectionKind.Property).filter(({ name }) => /^\[[A-Z_]+\]$/.test(name)))

  // The comment of a scenario's context says that it has all methods of a cluster, whose page describes them.
  const library = project.getChildByName(['kube-orrery'])
  const cluster = library.getChildByName('Cluster')
  const methods = library.getChildByName('ScenarioContext').getChildrenByKind(ReflectionKind.Method)
  remove(methods.filter(({ name }) => cluster.getChildByName([name]) !== undefined))

  // TypeDoc would spell out a constraint such as `keyof ResourceTypes`, with hundreds of names.
  for (const parameter of project.getReflectionsByKind(ReflectionKind.TypeParameter))
    if (parameter.type?.type === 'union' && parameter.type.types.length > MAX_CONSTRAINT_MEMBERS)
      parameter.type = undefined

  // The type of a built-in machine lists all its actions and states, which would fill a page.
  const shortenMachines = makeRecursiveVisitor({
    reference(type) {
      if (type.name === 'StateMachine') type.typeArguments = undefined
    },
  })
  for (const reflection of project.getReflectionsByKind(ReflectionKind.All)) {
    for (const type of [reflection.type, ...(reflection.extendedTypes ?? [])]) type?.visit(shortenMachines)
  }
}

/** The Markdown plugin leaves out the class in `@throws {UsageError}`, so this function moves it into the text. */
function nameErrorClass(tag) {
  if (tag.typeAnnotation === undefined) return
  const name = tag.typeAnnotation.replaceAll(/[{}]/g, '')
  tag.content.unshift({ kind: 'code', text: `\`${name}\`` }, { kind: 'text', text: ': ' })
  tag.typeAnnotation = undefined
}

/** Names destructured parameters. TypeDoc does so itself if a `@param` tag is left over. */
function nameParameters({ parameters = [], comment, parent }) {
  const tags = (comment ?? parent.comment)?.getTags('@param') ?? []
  if (tags.some((tag) => !tag.name.includes('.') && !parameters.some(({ name }) => name === tag.name))) return
  for (const parameter of parameters) {
    if (parameter.name !== '__namedParameters') continue
    const { flags, defaultValue, type } = parameter
    const isOptional = flags.isOptional || flags.isRest || defaultValue !== undefined
    const name = isOptional ? 'options' : deriveName(type)
    if (name !== undefined && !parameters.some((other) => other.name === name)) parameter.name = name
  }
}

/** Returns the last word of a type's name: `response` for `ApiResponse`, and for `Pick<ApiResponse, 'code'>`. */
const deriveName = (type) =>
  type.name === 'Pick' ? deriveName(type.typeArguments[0]) : /[A-Z][a-z]+$/.exec(type.name)?.[0].toLowerCase()
