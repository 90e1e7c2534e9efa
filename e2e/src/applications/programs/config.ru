# Rack with the recipe's middleware, as Sinatra has it.
require 'json'

instance_eval(File.read('recipe.ru').sub('86_400', ENV.fetch('LIFETIME_S')))

run(lambda do |env|
  session = env['rack.session']
  _, what, word = env['PATH_INFO'].split('/')
  answer = {}
  case what
  when 'login'
    session.options[:renew] = true
    session['user'] = word
  when 'keep' then session['value'] = word
  when 'logout' then session.destroy
  when 'count' then answer = Rack::Attack.cache.store.increment(word, 1, expires_in: 3600)
  else answer = { user: session['user'], values: [session['value']] }
  end
  [200, { 'Content-Type' => 'application/json' }, [JSON.generate(answer)]]
end)
