/** Corrects TypeDoc's model of the public API before it is rendered. */
import { Context, Converter, PageEvent, ReflectionKind } from 'typedoc'

/** @param {import('typedoc').Application} app */
export function load(app) {
  // A property that Valibot infers lists its one declaration twice, which TypeDoc reports as conflicting comments.
  const { getComment } = Context.prototype
  Context.prototype.getComment = function (symbol, kind) {
    symbol.declarations &&= [...new Set(symbol.declarations)]
    return getComment.call(this, symbol, kind)
  }
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    // These modules hold only the fields that `kubernetes-types` lacks.
    for (const module of project.getReflectionsByKind(ReflectionKind.SomeModule))
      if (module.name.startsWith('kubernetes-types/')) project.removeReflection(module)
    for (const signature of project.getReflectionsByKind(ReflectionKind.SomeSignature)) nameParameters(signature)
  })
  // Some types exceed any `maxTypeConversionDepth`. One ellipsis is enough for a union whose members are all cut off.
  app.renderer.on(PageEvent.END, (page) => {
    page.contents = page.contents?.replaceAll(/\.\.\.(?: \\\| \.\.\.)+/g, '...')
  })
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
