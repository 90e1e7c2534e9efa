# Rack with the recipe's middleware, as Sinatra has it.
require 'json'
require 'net/http'

instance_eval(File.read('recipe.ru').sub('10_000', '1_000_000'))

run(lambda do |env|
  request = Rack::Request.new(env)
  session = request.session
  answer = { user: session['user'], cart: session['cart'] }
  Net::HTTP.get(URI(request.params['gate'])) if request.params['gate']
  _, what, word = request.path.split('/')
  case what
  when 'login'
    request.session_options[:renew] = true
    session['user'] = word
  when 'logout'
    session.destroy
    session['message'] = word if word
  when 'keep' then session['cart'] = word
  when 'reuse'
    store = Rack::Attack.cache.store
    answer = 2.times.all? { store.increment(word, 1, expires_in: 60) == 1 && store.delete(word) }
  else answer[:message] = session.delete('message')
  end
  [200, { 'Content-Type' => 'application/json' }, [JSON.generate(answer)]]
end)
