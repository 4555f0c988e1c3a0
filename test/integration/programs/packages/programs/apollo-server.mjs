import { ApolloServer } from '@apollo/server'
import { startStandaloneServer } from '@apollo/server/standalone'
import { host, port, postJson, printResponse } from '../support/http.mjs'

const server = new ApolloServer({
  typeDefs: 'type Query { price(item: String!): Int }',
  resolvers: { Query: { price: async (_, { item }) => item.length } },
  includeStacktraceInErrorResponses: false,
})
await startStandaloneServer(server, { listen: { host, port } })
for (const query of ['{ price(item: "tea") }', '{ prise }']) await printResponse('/', postJson({ query }))
await server.stop()
