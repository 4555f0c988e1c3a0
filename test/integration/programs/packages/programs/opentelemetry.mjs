import { trace } from '@opentelemetry/api'
import { BatchSpanProcessor, InMemorySpanExporter, NodeTracerProvider } from '@opentelemetry/sdk-trace-node'
import { printResponse, serveUpstream } from '../support/http.mjs'

const exporter = new InMemorySpanExporter()
const provider = new NodeTracerProvider({ spanProcessors: [new BatchSpanProcessor(exporter)] })
provider.register()
const tracer = trace.getTracer('shop')
const server = await serveUpstream()
await tracer.startActiveSpan('checkout', async (span) => {
  await printResponse('/')
  tracer.startSpan('charge').end()
  span.end()
})
await provider.forceFlush()
const [child, parent] = exporter.getFinishedSpans()
console.log(child.name, parent.name, child.parentSpanContext.spanId === parent.spanContext().spanId)
server.close()
