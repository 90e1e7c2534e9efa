# Rails, with the recipe's lines of config/application.rb, and its initializer if there is one.
require 'net/http'
require 'rails'
require 'action_controller/railtie'
require 'active_support/core_ext/integer/time'
require 'redis-actionpack'

class Shop < Rails::Application
  config.load_defaults Rails::VERSION::STRING.to_f
  config.root = Dir.pwd
  config.eager_load = config.cache_classes = true
  config.secret_key_base = 'keyboard cat'
  config.logger = Logger.new($stderr)
  config.log_level = :error
  instance_eval(File.read('recipe.rb'))

  routes.append do
    get '/' => 'pages#serve'
    get '/:what(/:word)' => 'pages#serve'
  end
end

class PagesController < ActionController::Base
  def serve
    user = session[:user_id]
    Net::HTTP.get(URI(params[:gate])) if params[:gate]
    word = params[:word]
    case params[:what]
    when 'login'
      reset_session
      session[:user_id] = word
    when 'logout'
      reset_session
      flash[:notice] = word if word
    when 'keep' then session[:cart] = word
    when 'renew' then request.session_options[:renew] = true
    when 'others' then SessionUsers.log_out_other_devices(session)
    else return render json: { user: user, cart: session[:cart], message: flash[:notice] }
    end
    head :ok
  end
end

run Shop.initialize!
