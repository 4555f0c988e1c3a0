/** The default theme of VitePress, with Mermaid diagrams. It runs in the browser. */
import { onContentUpdated, useData, withBase } from 'vitepress'
import DefaultTheme from 'vitepress/theme-without-fonts'
import { watch } from 'vue'
// oxlint-disable-next-line import/no-unassigned-import -- This is how VitePress takes a style sheet.
import './theme.css'

let loading
let diagramCount = 0

/** Mermaid is large, so only a page with a diagram loads it. */
const loadMermaid = () =>
  (loading ??= new Promise((resolve, reject) => {
    const script = Object.assign(document.createElement('script'), { src: withBase('/mermaid.min.js') })
    script.addEventListener('load', () => resolve(window.mermaid))
    script.addEventListener('error', () => reject(new Error(`${script.src} could not be loaded`)))
    document.head.append(script)
  }))

async function renderDiagrams(isDark) {
  // Mermaid would draw the class `mermaid` by itself as it loads, and so replace the source of each diagram.
  const elements = document.querySelectorAll('pre.mermaid-diagram')
  if (elements.length === 0) return
  const mermaid = await loadMermaid()
  mermaid.initialize({ startOnLoad: false, theme: isDark ? 'dark' : 'neutral' })
  await Promise.all(
    [...elements].map(async (element) => {
      element.dataset.source ??= element.textContent
      element.innerHTML = (await mermaid.render(`diagram-${diagramCount++}`, element.dataset.source)).svg
    }),
  )
}

export default {
  extends: DefaultTheme,
  setup() {
    const { isDark } = useData()
    onContentUpdated(() => renderDiagrams(isDark.value))
    watch(isDark, renderDiagrams)
  },
}
