/** The dark and light themes. The system's setting applies until the theme button is used. */
import { byId } from './dom.js';

export function setUpTheme() {
  const { dataset } = document.documentElement;
  const system = matchMedia('(prefers-color-scheme: light)').matches ? 'light' : 'dark';
  dataset['theme'] = localStorage.getItem('theme') ?? system;
  byId('theme').addEventListener('click', () => {
    dataset['theme'] = dataset['theme'] === 'dark' ? 'light' : 'dark';
    localStorage.setItem('theme', dataset['theme']);
  });
}
