/** The VitePress configuration. It renders the Markdown as GitHub does. */
import { slugify } from './doc-links.ts'
import { SITE_NOTICES_FILE, siteNotices } from './notices.js'

export const createConfig = ({ base, description, sidebar }) => ({
  title: 'kube-orrery',
  description,
  base,
  metaChunk: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: configureMarkdown },
  // Images are copied as they are, not bundled.
  vue: { template: { transformAssetUrls: { tags: {} } } },
  // The search index is one large chunk, which is loaded at the first search.
  vite: {
    build: { chunkSizeWarningLimit: 4_000, reportCompressedSize: false },
    cacheDir: '.vitepress/cache',
    plugins: [siteNotices],
  },
  themeConfig: {
    sidebar,
    nav: [
      { text: 'Documentation', link: '/docs/' },
      { text: 'Lessons', link: '/docs/lessons' },
      { text: 'API', link: '/docs/reference/api/', activeMatch: '/reference/api/' },
      { text: 'Statecharts', link: '/docs/reference/statecharts/', activeMatch: '/reference/statecharts/' },
      { text: 'Playground', link: '/playground.html', target: '_blank' },
      // VitePress adds the base only to the links of pages.
      { text: 'Licences', link: `${base}${SITE_NOTICES_FILE}`, target: '_blank' },
    ],
    outline: [2, 3],
    search: { provider: 'local' },
  },
})

function configureMarkdown({ renderer: { rules }, utils }) {
  const { fence, image, code_inline: code, text } = rules
  // Vue would evaluate what is between double braces.
  rules.code_inline = (...args) => code(...args).replaceAll('{{', '&#123;&#123;')
  rules.text = (...args) => text(...args).replaceAll('{{', '&#123;&#123;')
  rules.fence = (tokens, i, ...rest) =>
    tokens[i].info === 'mermaid'
      ? `<pre class="mermaid-diagram" v-pre>${utils.escapeHtml(tokens[i].content)}</pre>`
      : fence(tokens, i, ...rest)
  // A diagram is often wider than the page, and the links in it work only when it is opened by itself.
  rules.image = (tokens, i, ...rest) =>
    tokens[i - 1]?.type === 'link_open'
      ? image(tokens, i, ...rest)
      : `<a href="${utils.escapeHtml(tokens[i].attrGet('src'))}" target="_blank">${image(tokens, i, ...rest)}</a>`
}
