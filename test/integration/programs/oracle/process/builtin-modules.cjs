const { builtinModules, globalPaths } = require('node:module')

// Importing a module is never refused, whatever it could do.
for (const name of builtinModules) if (!name.startsWith('internal/')) require(name)
// Mongoose looks up types by these names, and TypeORM iterates over the paths.
console.log(Date.name, Buffer.name, Array.isArray(globalPaths))
// mysql2 looks for an optional package in this way.
try {
  require(['not', 'installed'].join('-'))
} catch ({ code }) {
  console.log(code)
}
