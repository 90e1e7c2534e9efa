# Rack with the recipe's middleware, as Sinatra and Rails have it.
require 'json'

instance_eval(File.read('recipe.ru').sub('86_400', ENV.fetch('LIFETIME_S')))

run(lambda do |env|
  session = env['rack.session']
  _, what, word = env['PATH_INFO'].split('/')
  answer = {}
  case what
  when 'login' then session['user'] = word
  when 'keep' then session['value'] = word
  when 'logout' then session.destroy
  else answer = { user: session['user'], values: [session['value']] }
  end
  [200, { 'Content-Type' => 'application/json' }, [JSON.generate(answer)]]
end)
