Shop.routes.draw do
  draw_logins(self)
  instance_eval(File.read('routes.rb')) if HAS_LOGINS
  root 'pages#show'
  %w[register logout keep renew again relogin start first-factor second-factor password impersonate return token
     odd-user machine list list-of end others end-all age confirm sso reset remove].each do |name|
    get "/#{name}(/:word)" => "pages##{name.underscore}"
  end
  get '/streamed/:word' => 'streams#show'
end
