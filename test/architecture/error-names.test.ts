import { expect, test } from 'vitest'
import { listFiles, readText } from '#test/support/repository-files'

/** A class that extends an error, with its body: either empty, or up to the brace at the class's own indentation. */
const ERROR_CLASS = /^( *)[\w ]*\bclass (\w+)(?:<.*>)?\s+extends [\w.]*Error\b[^{]*\{(\}|[\s\S]*?^\1\})/gm

/** The bundler renames classes, so `constructor.name` would not do. */
test('every error class sets its name to a string literal', () => {
  const files = ['machines', 'runtime', 'cli']
    .flatMap((folder) => listFiles(folder))
    .filter((file) => /\.tsx?$/.test(file))
  const classes = files.flatMap((file) =>
    Array.from(readText(file).matchAll(ERROR_CLASS), ([, , name, body = '']) => ({ file, name, body })),
  )
  expect(classes.map(({ name }) => name)).toContain('UsageError')
  const unnamed = classes.filter(({ name, body }) => !new RegExp(`override (readonly )?name = '${name}'`).test(body))
  expect(unnamed.map(({ file, name }) => `${file}: ${name}`)).toEqual([])
})
